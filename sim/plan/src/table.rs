//! Makes the types of faults, their names and their form in a file from one table, which is in `fault`.

/// A field that names machines.
pub(crate) trait Names {
    fn names(&self) -> &[String];
    fn names_mut(&mut self) -> &mut [String];
}

impl Names for String {
    fn names(&self) -> &[String] {
        std::slice::from_ref(self)
    }

    fn names_mut(&mut self) -> &mut [String] {
        std::slice::from_mut(self)
    }
}

impl Names for Vec<String> {
    fn names(&self) -> &[String] {
        self
    }

    fn names_mut(&mut self) -> &mut [String] {
        self
    }
}

macro_rules! kinds {
    (@machines $visibility:vis $shared:ident $mutable:ident $($variant:ident [$($field:ident),*])+) => {
        /// The machines that it names.
        $visibility fn $shared(&self) -> Vec<&str> {
            let fields: Vec<&[String]> = match self {
                $(Self::$variant { $($field,)* .. } => vec![$($field.names()),*],)+
            };
            fields.into_iter().flatten().map(String::as_str).collect()
        }

        /// The same, to be changed.
        $visibility fn $mutable(&mut self) -> Vec<&mut String> {
            let fields: Vec<&mut [String]> = match self {
                $(Self::$variant { $($field,)* .. } => vec![$($field.names_mut()),*],)+
            };
            fields.into_iter().flatten().collect()
        }
    };
    ($($family:ident { $(
        $(#[doc = $about:literal])+
        $variant:ident $name:literal [$($named:ident),+] { $($field:ident: $type:ty),+ }
    )+ })+;
    later { $(
        $(#[doc = $later_about:literal])+
        $later:ident $later_name:literal $later_family:ident [$($machines:ident),*]
        { $($(#[$attribute:meta])* $later_field:ident: $later_type:ty),+ $(,)? }
    )+ }) => {
        /// What goes wrong. A [`LaterKind`] travels in it too: see [`FaultKind::later`].
        #[allow(missing_docs, reason = "fields are named after what they are; the variant says the rest")]
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(from = "Action", into = "Action")]
        pub enum FaultKind {
            $($($(#[doc = $about])+ $variant { $($field: $type),+ },)+)+
        }

        /// The kinds that have no variant in [`FaultKind`], which programs match exhaustively.
        #[allow(missing_docs, reason = "fields are named after what they are; the variant says the rest")]
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "snake_case")]
        #[non_exhaustive]
        pub enum LaterKind {
            $($(#[doc = $later_about])+ $later { $($later_field: $later_type),+ },)+
        }

        /// What goes wrong, with a variant for every kind. A file has this form.
        #[allow(missing_docs, reason = "`Kind` describes the variants")]
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(tag = "kind", rename_all = "snake_case", expecting = "internally tagged enum FaultKind")]
        pub enum Action {
            $($($variant { $($field: $type),+ },)+)+
            $($later { $($(#[$attribute])* $later_field: $later_type),+ },)+
        }

        impl Action {
            /// Which kind it is.
            pub fn kind(&self) -> Kind {
                match self {
                    $($(Action::$variant { .. } => Kind::$variant,)+)+
                    $(Action::$later { .. } => Kind::$later,)+
                }
            }

            kinds!(@machines pub machines machines_mut $($($variant [$($named),+])+)+ $($later [$($machines),*])+);

            /// The variant of the same name, in whichever frozen type has one.
            pub(crate) fn into_namesake(self) -> Result<FaultKind, LaterKind> {
                match self {
                    $($(Action::$variant { $($field),+ } => Ok(FaultKind::$variant { $($field),+ }),)+)+
                    $(Action::$later { $($later_field),+ } => Err(LaterKind::$later { $($later_field),+ }),)+
                }
            }

            /// The way back.
            pub(crate) fn of_namesake(frozen: Result<FaultKind, LaterKind>) -> Self {
                match frozen {
                    $($(Ok(FaultKind::$variant { $($field),+ }) => Action::$variant { $($field),+ },)+)+
                    $(Err(LaterKind::$later { $($later_field),+ }) => Action::$later { $($later_field),+ },)+
                }
            }
        }

        /// A kind of fault, without its machines and its strength.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum Kind {
            $($($(#[doc = $about])+ $variant,)+)+
            $($(#[doc = $later_about])+ $later,)+
        }

        impl Kind {
            /// All of them: those of [`FaultKind::ALL`] in its order, and then those of [`LaterKind`].
            pub const ALL: &[Kind] = &[$($(Kind::$variant,)+)+ $(Kind::$later,)+];

            /// Its name, its fields and what it does.
            pub const fn info(self) -> KindInfo {
                match self {
                    $($(Kind::$variant => KindInfo {
                        name: $name,
                        family: Family::$family,
                        fields: &[$(stringify!($field)),+],
                        text: concat!($($about),+),
                    },)+)+
                    $(Kind::$later => KindInfo {
                        name: $later_name,
                        family: Family::$later_family,
                        fields: &[$(stringify!($later_field)),+],
                        text: concat!($($later_about),+),
                    },)+
                }
            }

            /// Its name in a plan.
            pub fn name(self) -> &'static str {
                self.info().name
            }

            /// What it hits.
            pub fn family(self) -> Family {
                self.info().family
            }

            /// True if it is one of [`LaterKind`]. No profile draws those.
            pub fn is_later(self) -> bool {
                matches!(self, $(Kind::$later)|+)
            }
        }

        impl LaterKind {
            /// Which kind it is.
            pub fn kind(&self) -> Kind {
                match self { $(LaterKind::$later { .. } => Kind::$later),+ }
            }
        }

        impl FaultKind {
            /// The kinds that have a variant, by what they hit. [`Kind::ALL`] has the others too.
            pub const ALL: &[KindInfo] = &[$($(Kind::$variant.info()),+),+];

            /// Their names.
            pub const NAMES: &[&str] = &[$($($name),+),+];

            kinds!(@machines pub(crate) names names_mut $($($variant [$($named),+])+)+);

            /// Those of [`FaultKind::NAMES`] that are of this family.
            pub fn names_of(family: Family) -> &'static [&'static str] {
                match family { $(Family::$family => &[$($name),+]),+ }
            }
        }
    };
}

pub(crate) use kinds;

//! The public items that 4f6a6bd2 has added. Each macro compiles only if the item is as it says.

/// A function that takes and gives these types.
macro_rules! call {
    ($($name:ident)::+($($argument:ty),* $(,)?) $(-> $result:ty)?) => {
        const _: fn() = || drop::<($($result)?)>($($name)::+($(any::<$argument>()),*));
    };
}

/// A struct with at least these fields.
macro_rules! fields {
    ($struct:ident: $($field:tt: $type:ty),+) => {
        $(const _: fn($struct) = |it| drop::<*const $type>(&raw const it.$field);)+
    };
}

/// An enum with at least these variants.
macro_rules! variants {
    ($enum:ident: $($variant:ident $({ $($field:tt: $type:ty),* })?),+) => {
        $(const _: fn() = || drop($enum::$variant $({ $($field: any::<$type>()),* })?);)+
    };
}

mod common {
    pub use std::collections::BTreeMap;

    pub fn any<T>() -> T {
        unreachable!()
    }
}

mod console;
mod load;
mod plan;
mod reports;
mod runner;
mod system;
mod workloads;

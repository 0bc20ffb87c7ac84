//! The public items that 6911aa84 has added. Each macro compiles only if the item is as it says.

/// A constant of this type.
macro_rules! value {
    ($value:path: $type:ty) => {
        const _: fn() = || drop::<$type>($value);
    };
}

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

/// A struct with exactly these fields.
macro_rules! literal {
    ($struct:ident: $($field:tt: $type:ty),+) => {
        const _: fn() = || drop($struct { $($field: any::<$type>()),+ });
    };
}

/// An enum with at least these variants.
macro_rules! variants {
    ($enum:ident: $($variant:ident $({ $($field:tt: $type:ty),* })?),+) => {
        $(const _: fn() = || drop($enum::$variant $({ $($field: any::<$type>()),* })?);)+
    };
}

/// An enum with exactly these variants.
macro_rules! all_variants {
    ($enum:ident: $($variant:ident $({ $($fields:tt)* })?),+) => {
        variants!($enum: $($variant $({ $($fields)* })?),+);
        const _: fn($enum) = |($($enum::$variant { .. })|+)| ();
    };
}

mod common {
    pub use std::collections::{BTreeMap, BTreeSet};
    pub use std::fmt::{Debug, Display};
    pub use std::path::{Path, PathBuf};
    pub use std::{sync::Arc, time::Duration};

    pub fn any<T>() -> T {
        unreachable!()
    }
}

mod checkers;
mod console;
mod guest;
mod image;
mod load;
mod machines;
mod openapi;
mod plan;
mod reports;
mod rootfs;
mod runner;
mod story;
mod system;
mod template;
mod workloads;
mod world;

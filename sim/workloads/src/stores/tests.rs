//! Stores, read back.

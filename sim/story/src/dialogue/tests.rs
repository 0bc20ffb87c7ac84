//! Dialogues as drivers hold them.

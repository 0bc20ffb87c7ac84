//! Samples against an independent validator, and the reading of operations.

mod operations;
mod random_schemas;
mod samples;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use seedstorm_openapi::{Document, Error, Sampled, Sampler};
use serde_json::{Value, json};

/// Choices that follow from a seed.
struct Random(ChaCha8Rng);

impl Random {
    fn new(seed: u64) -> Self {
        Self(ChaCha8Rng::seed_from_u64(seed))
    }

    fn below(&mut self, end: u64) -> u64 {
        self.0.next_u64() % end
    }

    fn pick<T: Clone>(&mut self, all: &[T]) -> T {
        all[self.below(all.len() as u64) as usize].clone()
    }
}

/// A sample for a schema that may refer to its own `$defs`.
fn sample(schema: &Value) -> Result<Sampled, Error> {
    let (document, holder) = (Document::new(schema.clone()), json!({"schema": {"$ref": "#"}}));
    Sampler::new(&document).sample("body", &holder)
}

/// Holds both ends of a sample, and values in between, against the jsonschema crate.
#[track_caller]
fn assert_valid(sampled: &Sampled, schema: &Value) {
    let validator = jsonschema::options().should_validate_formats(true).build(schema).expect("a schema");
    let mut random = Random::new(1);
    let mut values = vec![sampled.sample.draw(&mut |_| 0), sampled.sample.draw(&mut |end| end - 1)];
    values.extend((0..10).map(|_| sampled.sample.draw(&mut |end| random.below(end))));
    for value in values {
        assert!(validator.is_valid(&value), "{value} of {sampled:?} breaks {schema}");
    }
}

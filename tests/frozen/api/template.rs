//! The public items of `seedstorm_template`.

mod _root {
    use ::seedstorm_template::{Context, Place, Random, Template, escape, is_word};

    implements!(Random: Clone, Debug, Send, Sync);
    fn _random_new(seed: u64, stream: u64) -> Random {
        Random::new(seed, stream)
    }
    fn _random_share(it: &mut Random) -> f64 {
        Random::share(it)
    }
    fn _random_below(it: &mut Random, end: u64) -> u64 {
        Random::below(it, end)
    }

    fn _context_literal<'a>(
        counter: u64,
        run: &'a str,
        token: &'a str,
        values: Vec<String>,
        random: Random,
    ) -> Context<'a> {
        Context { counter, run, token, values, random }
    }

    fn _place_match(it: Place) {
        match it {
            Place::Path | Place::Header | Place::Json | Place::Sql | Place::Xml | Place::Plain => {}
        }
    }
    implements!(Place: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);

    implements!(Template: Debug, Send, Sync);
    fn _template_parse(text: &str, names: &[String]) -> Result<Template, String> {
        Template::parse(text, names)
    }
    fn _template_literal(text: String) -> Template {
        Template::literal(text)
    }
    fn _template_uses_token(it: &Template) -> bool {
        Template::uses_token(it)
    }
    fn _template_uses(it: &Template) -> impl Iterator<Item = usize> + '_ {
        Template::uses(it)
    }
    fn _template_typed(it: &Template) -> impl Iterator<Item = &str> + '_ {
        Template::typed(it)
    }
    fn _template_write(it: &Template, out: &mut String, place: Place, context: &mut Context<'_>) {
        Template::write(it, out, place, context)
    }

    fn _escape(text: &str) -> String {
        escape(text)
    }

    fn _is_word(name: &str) -> bool {
        is_word(name)
    }
}

//! The list of commands in `--help`. clap has no headings for them.

use clap::Command;

const GROUPS: [(&str, &[&str]); 5] = [
    ("Everyday commands", &["init", "record", "test", "replay", "load", "docs"]),
    ("Look into a failure", &["shrink", "explain", "shell", "debug", "export", "renew"]),
    ("Longer campaigns", &["campaign", "merge", "crash-points", "check-determinism"]),
    ("Other tools", &["exec", "check", "scenario", "plan", "list"]),
    ("This installation", &["doctor", "completions"]),
];

pub(crate) fn grouped(command: Command) -> Command {
    let styles = command.get_styles();
    let (header, literal) = (styles.get_header(), styles.get_literal());
    let line = |name: &&str| {
        let about = command.find_subcommand(name).and_then(Command::get_about).map(ToString::to_string);
        format!("  {literal}{name:19}{literal:#}{}\n", about.unwrap_or_default())
    };
    let group = |(title, names): &(&str, &[&str])| {
        format!("{header}{title}:{header:#}\n{}\n", names.iter().map(line).collect::<String>())
    };
    let groups: String = GROUPS.iter().map(group).collect();
    let template = format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{groups}{header}Options:{header:#}\n{{options}}{{after-help}}"
    );
    command.help_template(template)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    #[test]
    fn each_command_is_in_one_group() {
        let command = crate::Arguments::command();
        let mut shown =
            Vec::from_iter(command.get_subcommands().filter(|it| !it.is_hide_set()).map(|it| it.get_name()));
        let mut grouped = super::GROUPS.map(|(_, names)| names).concat();
        shown.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(shown, grouped);
    }
}

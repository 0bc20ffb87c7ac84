//! curl's options: their short forms, and which take a value.

/// What an option means for a draft.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// It shapes the request, or becomes a flag of the load.
    Used,
    /// It concerns curl's output or patience.
    None,
    /// It matters, and a scenario cannot say it.
    Lost,
}

/// Long names, each with its short one after a colon, and with `=` if it takes a value.
const OPTIONS: [(Effect, &str); 3] = [
    (
        Effect::Used,
        "url= url-query= request:X= header:H= data:d= data-ascii= data-binary= data-raw= data-urlencode= json= \
         form:F= form-string= upload-file:T= user:u= oauth2-bearer= user-agent:A= referer:e= cookie:b= range:r= \
         cacert= cert:E= key= get:G head:I location:L location-trusted compressed globoff:g insecure:k http2 \
         http2-prior-knowledge",
    ),
    (
        Effect::None,
        "silent:s show-error:S verbose:v include:i show-headers fail:f fail-with-body fail-early no-buffer:N \
         progress-bar:# no-progress-meter remote-name:O remote-header-name:J create-dirs disable:q ipv4:4 ipv6:6 \
         http1.1 basic raw tcp-nodelay no-keepalive tlsv1:1 tlsv1.2 tlsv1.3 ssl-no-revoke retry-all-errors \
         retry-connrefused output:o= output-dir= write-out:w= dump-header:D= cookie-jar:c= max-time:m= \
         connect-timeout= max-redirs= retry= retry-delay= retry-max-time= trace= trace-ascii= stderr= proto= noproxy=",
    ),
    (
        Effect::Lost,
        "digest ntlm negotiate anyauth netrc:n netrc-optional http1.0:0 http3 http3-only path-as-is post301 post302 \
         post303 proxytunnel:p proxy-insecure proxy:x= proxy-user:U= proxy-header= socks5= socks5-hostname= resolve= \
         connect-to= unix-socket= aws-sigv4= netrc-file= interface= limit-rate= capath= cert-type= key-type= pass= \
         ciphers= tls-max= request-target= time-cond:z= continue-at:C=",
    ),
];

/// An option of a command. A URL is the option `url`.
#[derive(Debug)]
pub(super) struct Given<'a> {
    pub(super) name: &'static str,
    pub(super) effect: Effect,
    pub(super) value: &'a str,
}

/// The option that is spelled `long` or `short`, and whether it takes a value.
fn find(is_it: impl Fn(&str, &str) -> bool) -> Option<(&'static str, Effect, bool)> {
    OPTIONS.iter().find_map(|(effect, all)| {
        all.split_whitespace().find_map(|entry| {
            let names = entry.trim_end_matches('=');
            let (long, short) = names.split_once(':').unwrap_or((names, ""));
            is_it(long, short).then_some((long, *effect, entry.ends_with('=')))
        })
    })
}

/// Reads the words after `curl`.
pub(super) fn read(words: &[String]) -> Result<Vec<Given<'_>>, String> {
    let mut all = Vec::new();
    let mut words = words.iter().map(String::as_str);
    let unknown = |name: &str| format!("the option {name} is not supported; remove it");
    let missing = |name: &str| format!("--{name} has no value");
    while let Some(word) = words.next() {
        if let Some(long) = word.strip_prefix("--") {
            let (long, attached) =
                long.split_once('=').map_or((long, None), |(long, value)| (long, Some(value)));
            let shown =
                long.split(|it: char| !it.is_ascii_alphanumeric() && it != '-').next().unwrap_or_default();
            let (name, effect, takes_value) =
                find(|name, _| name == long).ok_or_else(|| unknown(&format!("--{shown}")))?;
            let value = if takes_value {
                attached.or_else(|| words.next()).ok_or_else(|| missing(name))?
            } else {
                ""
            };
            all.push(Given { name, effect, value });
        } else if let Some(letters) = word.strip_prefix('-') {
            for (at, letter) in letters.char_indices() {
                let (letter, rest) = letters[at..].split_at(letter.len_utf8());
                let shown = || unknown(&format!("-{}", letter.escape_debug()));
                let (name, effect, takes_value) = find(|_, short| short == letter).ok_or_else(shown)?;
                let value = if takes_value && rest.is_empty() {
                    words.next().ok_or_else(|| missing(name))?
                } else {
                    rest
                };
                all.push(Given { name, effect, value });
                if takes_value {
                    break;
                }
            }
        } else {
            all.push(Given { name: "url", effect: Effect::Used, value: word });
        }
    }
    Ok(all)
}

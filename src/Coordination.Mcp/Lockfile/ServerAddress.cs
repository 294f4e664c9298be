using System.Text.RegularExpressions;

namespace Coordination.Mcp;

/// <summary>How to reach a server: a command or a URL. It holds no secret, only references to variables, written <c>${NAME}</c>.</summary>
internal sealed partial record ServerAddress
{
    public IReadOnlyList<string> Command { get; init; } = [];

    /// <summary>The names of the variables that the command receives. One that ends with a question mark need not be set.</summary>
    public IReadOnlyList<string> Env { get; init; } = [];

    public string? Url { get; init; }

    public IReadOnlyList<KeyValuePair<string, string>> Headers { get; init; } = [];

    public IEnumerable<string> Variables =>
        Command
            .Append(Url ?? "")
            .Concat(Headers.Select(header => header.Value))
            .SelectMany(ReferencesIn)
            .Concat(Env.Select(name => name.TrimEnd('?')))
            .Distinct(StringComparer.Ordinal);

    /// <summary>The variables whose name, or whose header's name, suggests a secret.</summary>
    public IEnumerable<string> SecretVariables =>
        Headers
            .Where(header => SecretName().IsMatch(header.Key))
            .SelectMany(header => ReferencesIn(header.Value))
            .Concat(Variables.Where(name => SecretName().IsMatch(name)));

    public static string Expand(string text, Func<string, string> variable) =>
        Reference().Replace(text, match => variable(match.Groups["name"].Value));

    public static bool IsHttp(string url) => Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https";

    /// <summary>Returns the first invalid member, or null. The text never repeats a value, which may be a secret.</summary>
    public (string Member, string Problem)? Problem() =>
        Command.Count == 0 == (Url is null) ? ("command", "or \"url\" is required, and only one of them")
        : Url is null && Headers.Count > 0 ? ("headers", "needs a URL; a command takes \"env\"")
        : Url is not null && Env.Count > 0 ? ("env", "needs a command; a URL takes \"headers\"")
        : Command is [var program, ..] && string.IsNullOrWhiteSpace(program) ? ("command", "must start with a program")
        : Command.Any(word => word.Contains('\0', StringComparison.Ordinal)) ? ("command", "must not contain a null character")
        : Command.Any(HasPassword) ? ("command", "contains a URL with a password; refer to a variable instead, as ${NAME}")
        : !Env.All(name => VariableName().IsMatch(name))
            ? ("env", "takes only names of variables, such as MAIL_TOKEN; their values come from the environment")
        : Url is not null && UrlProblem(Url) is { } problem ? ("url", problem)
        : !Headers.All(header => HeaderName().IsMatch(header.Key) && HeaderValue().IsMatch(header.Value))
            ? ("headers", "must take each value from a variable, as in 'Authorization: Bearer ${MAIL_TOKEN}'")
        : Headers.DistinctBy(header => header.Key, StringComparer.OrdinalIgnoreCase).Count() < Headers.Count
            ? ("headers", "names a header twice")
        : null;

    private static string? UrlProblem(string url) =>
        !url.StartsWith("${", StringComparison.Ordinal) && !IsHttp(Expand(url, _ => "1")) ? "must be an http or https URL"
        : UserInfo().IsMatch(url) ? "must not contain a user name or password; use a header"
        : url.Split('?', 2) is [_, var query]
        && query.Split('&').Any(pair => SecretName().IsMatch(pair.Split('=')[0]) && !Reference().IsMatch(pair))
            ? "seems to contain a secret; refer to a variable instead, as ${NAME}"
        : null;

    private static bool HasPassword(string word) =>
        UserInfo().Match(word).Groups["password"] is { Success: true } password && !Reference().IsMatch(password.Value);

    private static IEnumerable<string> ReferencesIn(string text) => Reference().Matches(text).Select(match => match.Groups["name"].Value);

    [GeneratedRegex(@"\$\{(?<name>[A-Za-z_][A-Za-z0-9_]*)\}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 5_000)]
    private static partial Regex Reference();

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]*\??\z", RegexOptions.None, matchTimeoutMilliseconds: 5_000)]
    private static partial Regex VariableName();

    [GeneratedRegex(@"^[A-Za-z0-9_-]+\z", RegexOptions.None, matchTimeoutMilliseconds: 5_000)]
    private static partial Regex HeaderName();

    [GeneratedRegex(@"^([A-Za-z]{1,10} )?\$\{[A-Za-z_][A-Za-z0-9_]*\}\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 5_000)]
    private static partial Regex HeaderValue();

    [GeneratedRegex(@"://[^/?@:\s]*(:(?<password>[^/?@\s]+))?@", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 5_000)]
    private static partial Regex UserInfo();

    [GeneratedRegex(
        "token|key|secret|passw|auth|credential|cookie",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant,
        matchTimeoutMilliseconds: 5_000
    )]
    private static partial Regex SecretName();
}

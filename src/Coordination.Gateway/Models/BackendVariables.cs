using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>Reads one backend's environment variables. A refusal names the variable, and never its value.</summary>
internal sealed class BackendVariables(string backend, Dictionary<string, string> values)
{
    /// <summary>A setting precedes those that are its ending.</summary>
    private static readonly string[] Settings =
    [
        "URL",
        "KEY",
        "KEY_FILE",
        "KEY_HEADER",
        "FALLBACK",
        "ALLOWED_HEADERS",
        "ALLOWED_QUERY",
        "HEADERS",
        "HEADERS_FILE",
        "QUERY",
        "TIMEOUT",
        "QUIRKS",
    ];

    private static readonly Dictionary<string, string> UsualUrls = new(StringComparer.Ordinal)
    {
        ["openai"] = "https://api.openai.com/v1",
        ["anthropic"] = "https://api.anthropic.com",
    };

    /// <exception cref="ArgumentException">A variable is invalid.</exception>
    public static Dictionary<string, ModelServer> Read(IReadOnlyDictionary<string, string> variables) =>
        variables
            .Where(one => IsSetting(one.Key) && !string.IsNullOrWhiteSpace(one.Value))
            .GroupBy(one => Split(one.Key).Backend, one => (Split(one.Key).Setting, one.Value.Trim()), StringComparer.Ordinal)
            .ToDictionary(
                all => all.Key,
                all => new BackendVariables(all.Key, all.ToDictionary(StringComparer.Ordinal)).Read(),
                StringComparer.Ordinal
            );

    /// <summary>The variables without a backend's name belong to <c>coordination models check</c>.</summary>
    private static bool IsSetting(string variable) =>
        variable.StartsWith(ModelServer.Prefix, StringComparison.Ordinal)
        && variable[ModelServer.Prefix.Length..] is not ("KEY" or "ENDPOINT");

    private static (string Backend, string Setting) Split(string variable)
    {
        var name = variable[ModelServer.Prefix.Length..];
        return Array.Find(Settings, known => name.EndsWith($"_{known}", StringComparison.Ordinal)) is { } setting
            ? (name[..^(setting.Length + 1)].ToLowerInvariant(), setting)
            : throw new ArgumentException(
                $"{variable} is no setting. After {ModelServer.Prefix}NAME_ use one of {string.Join(", ", Settings)}.",
                nameof(variable)
            );
    }

    private ModelServer Read()
    {
        var address = values.GetValueOrDefault("URL") ?? UsualUrls.GetValueOrDefault(backend);
        if (!Uri.TryCreate(address, UriKind.Absolute, out var url) || url is not { Scheme: "http" or "https", UserInfo: "", Fragment: "" })
        {
            throw Invalid("URL", "must be the provider's base URL with http or https, and without a login");
        }

        var (quirks, keyHeader) = (
            List("QUIRKS"),
            values.GetValueOrDefault("KEY_HEADER") is { } named ? HeaderName("KEY_HEADER", named) : null
        );
        if (quirks.Except(["no-stream-options", "no-done"]).Any())
        {
            throw Invalid("QUIRKS", "may list only no-stream-options and no-done");
        }

        string[] allowed = [.. List("ALLOWED_HEADERS").Select(name => HeaderName("ALLOWED_HEADERS", name))];
        if (Array.Find(allowed, name => ClientOptions.KeyHeaders.Contains(name) || name == keyHeader) is { } forbidden)
        {
            throw Invalid("ALLOWED_HEADERS", $"cannot allow '{forbidden}', because a program must not replace the key");
        }

        return new(backend, new Uri(url.GetLeftPart(UriPartial.Path)))
        {
            Key = KeyReader(),
            KeyHeader = keyHeader,
            Headers = Headers(),
            Query = [.. ClientOptions.ParseQuery(url.Query), .. ClientOptions.ParseQuery(values.GetValueOrDefault("QUERY"))],
            AllowedHeaders = allowed,
            AllowedQuery = List("ALLOWED_QUERY"),
            Fallbacks = [.. List("FALLBACK").Select(entry => entry.Split('/', 2)).Select(parts => (parts[0], parts.ElementAtOrDefault(1)))],
            Timeout = Timeout(),
            RefusesStreamOptions = quirks.Contains("no-stream-options"),
            OmitsDone = quirks.Contains("no-done"),
        };
    }

    /// <summary>A file is read for each request, so that a rotated key needs no restart. While it is being replaced, the last key stays.</summary>
    private Func<string?> KeyReader()
    {
        var last = ReadKey();
        return () =>
        {
            try
            {
                return last = ReadKey();
            }
            catch (ArgumentException)
            {
                return last;
            }
        };
    }

    private string? ReadKey()
    {
        var key = Secret("KEY");
        return values.ContainsKey("KEY_FILE") && (key is "" || !ClientOptions.IsHeaderValue(key!))
            ? throw Invalid("KEY_FILE", "must name a file with the key on one line, in ASCII")
            : key;
    }

    private (string, string)[] Headers()
    {
        var setting = values.ContainsKey("HEADERS_FILE") ? "HEADERS_FILE" : "HEADERS";
        return
            UntrustedJson.Parse(Encoding.UTF8.GetBytes(Secret("HEADERS") ?? "{}")) is { ValueKind: JsonValueKind.Object } json
            && json.AsMembers().All(header => header.Value.AsString() is { } value && ClientOptions.IsHeaderValue(value))
            ? [.. json.AsMembers().Select(header => (HeaderName(setting, header.Name), header.Value.GetString()!))]
            : throw Invalid(setting, """must have a JSON object with strings of printable ASCII, such as {"OpenAI-Project": "proj-1"}""");
    }

    private TimeSpan? Timeout() =>
        values.GetValueOrDefault("TIMEOUT") is not { } text ? null
        : double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
        && seconds is >= 0.001 and <= 3_600
            ? TimeSpan.FromSeconds(seconds)
        : throw Invalid("TIMEOUT", "must be a positive number of seconds, at most 3600");

    private string? Secret(string setting)
    {
        if (values.GetValueOrDefault($"{setting}_FILE") is not { } path)
        {
            return values.GetValueOrDefault(setting);
        }

        try
        {
            return values.ContainsKey(setting)
                ? throw Invalid(setting, "must not be set together with its file")
                : TextFile.Read(path, megabytes: 1).Trim();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw Invalid($"{setting}_FILE", $"cannot be read: {error.Message.TrimEnd('.')}");
        }
    }

    private string HeaderName(string setting, string name) =>
        name is "" || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')
            ? throw Invalid(setting, "has an invalid name of a header")
        : ClientOptions.TransportHeaders.Contains(name, StringComparer.OrdinalIgnoreCase)
            ? throw Invalid(setting, $"cannot have '{name}', which the gateway sets")
        : name.ToLowerInvariant();

    private string[] List(string setting) =>
        values.GetValueOrDefault(setting, "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private ArgumentException Invalid(string setting, string rule) =>
        new($"{ModelServer.Variable(backend, setting)} {rule}.", nameof(setting));
}

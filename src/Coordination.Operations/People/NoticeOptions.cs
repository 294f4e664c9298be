namespace Coordination.Monitor;

/// <summary>Who hears of what needs a person while nobody looks at the page: by signed messages to addresses that the operator has set.</summary>
public sealed class NoticeOptions
{
    private const int MostInLine = 10;

    /// <summary>The first hears of everything; the next when it still needs a person <see cref="NextAfter"/> later. Empty: nobody is told. 10 at most.</summary>
    public IList<NoticeReceiver> Line { get; } = [];

    /// <summary>How long something has to need a person before anybody is told. Up to 1 day.</summary>
    public TimeSpan After { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>How much later the next in line is told. 1 minute to 7 days.</summary>
    public TimeSpan NextAfter { get; set; } = TimeSpan.FromMinutes(15);

    /// <summary>How much later whoever was told is reminded; each reminder waits twice as long as the one before, up to a day. 1 minute to 7 days.</summary>
    public TimeSpan RemindAfter { get; set; } = TimeSpan.FromHours(1);

    /// <summary>Where people reach the page, for example <c>https://HOST/coordination</c>: messages link there.</summary>
    public Uri? PageAddress { get; set; }

    /// <summary>How often it is looked whether somebody has to be told.</summary>
    internal TimeSpan LookEvery { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a message that did not arrive waits for its second try; then twice as long each time, up to an hour.</summary>
    internal TimeSpan TryAgainAfter { get; set; } = TimeSpan.FromSeconds(30);

    internal IEnumerable<string> Faults()
    {
        if (Line.Count > MostInLine)
            yield return $"NoticeOptions.Line has {Line.Count} receivers: at most {MostInLine} are allowed.";
        if (After < TimeSpan.Zero || After > TimeSpan.FromDays(1))
            yield return $"NoticeOptions.After is {After}: up to 1 day is allowed.";
        foreach (var (name, value) in new[] { (nameof(NextAfter), NextAfter), (nameof(RemindAfter), RemindAfter) })
        {
            if (value < TimeSpan.FromMinutes(1) || value > TimeSpan.FromDays(7))
                yield return $"NoticeOptions.{name} is {value}: it must be from 1 minute to 7 days.";
        }
        if (PageAddress is { } page && !(page.IsAbsoluteUri && page.Scheme is "https" or "http"))
            yield return $"NoticeOptions.PageAddress is \"{PageAddress}\": expected an address such as https://HOST/coordination.";
        if (Line.GroupBy(receiver => receiver.Name, StringComparer.Ordinal).FirstOrDefault(same => same.Count() > 1) is { } twice)
            yield return $"NoticeOptions.Line has two receivers named \"{twice.Key}\": names must be unique.";
        foreach (var fault in Line.SelectMany(receiver => receiver.Faults()))
            yield return fault;
    }
}

/// <summary>One in line: an address that takes messages in the style of Standard Webhooks, for example of a chat or of an alerting service.</summary>
public sealed class NoticeReceiver
{
    private const string Prefix = "whsec_";

    /// <summary>For people: who hears of it there.</summary>
    public string Name { get; set; } = "";

    /// <summary>Where messages are posted: <c>https</c>, or <c>http</c> on this machine. No other address is ever called.</summary>
    public Uri? Url { get; set; }

    /// <summary>What messages are signed with: <c>whsec_</c> and 24 to 64 bytes in Base64. The receiver has the same.</summary>
    public string Secret { get; set; } = "";

    /// <summary>The bytes of the secret; null: it is none.</summary>
    internal byte[]? Key
    {
        get
        {
            var bytes = new byte[64];
            return
                Secret.StartsWith(Prefix, StringComparison.Ordinal)
                && Convert.TryFromBase64String(Secret[Prefix.Length..], bytes, out var length)
                && length >= 24
                ? bytes[..length]
                : null;
        }
    }

    internal IEnumerable<string> Faults()
    {
        if (string.IsNullOrWhiteSpace(Name) || Name.Length > 100)
            yield return "NoticeReceiver.Name is missing or longer than 100 characters. Name the person or team that is notified.";
        if (Url is null || !Url.IsAbsoluteUri || Url.Scheme is not ("https" or "http") || Url.UserInfo.Length > 0)
            yield return $"NoticeReceiver.Url of \"{Name}\": expected an address such as https://HOST/hooks/coordination, without a user in it.";
        else if (Url.Scheme == "http" && !Url.IsLoopback)
            yield return $"NoticeReceiver.Url of \"{Name}\": it must use https, unless it is on this machine.";
        // Never the secret itself: this text is written to logs.
        if (Key is null)
            yield return $"NoticeReceiver.Secret of \"{Name}\": expected {Prefix} and 24 to 64 bytes in Base64, such as the output of \"echo {Prefix}$(openssl rand -base64 32)\".";
    }
}

using Coordination.Monitor;

namespace Coordination.Host.Settings;

/// <summary>Who is told of what needs a person while nobody looks at the monitor, and when.</summary>
internal sealed class NoticeSettings
{
    private static readonly NoticeOptions Usual = new();

    /// <summary>The first hears of everything, the next when it still needs a person later.</summary>
    public List<ReceiverSettings> Line { get; } = [];

    public TimeSpan After { get; set; } = Usual.After;
    public TimeSpan NextAfter { get; set; } = Usual.NextAfter;
    public TimeSpan RemindAfter { get; set; } = Usual.RemindAfter;

    /// <summary>Where people reach the monitor: messages link there.</summary>
    public string? PageAddress { get; set; }

    /// <summary>Sets the monitor's own options.</summary>
    public void ApplyTo(NoticeOptions options)
    {
        (options.After, options.NextAfter, options.RemindAfter) = (After, NextAfter, RemindAfter);
        options.PageAddress = Uri.TryCreate(PageAddress, UriKind.Absolute, out var page) ? page : null;
        foreach (var receiver in Line)
        {
            options.Line.Add(
                new NoticeReceiver
                {
                    Name = receiver.Name,
                    Url = Uri.TryCreate(receiver.Url, UriKind.Absolute, out var url) ? url : null,
                    Secret = receiver.ReadSecret() ?? "",
                }
            );
        }
    }

    public IEnumerable<string> Faults(string section)
    {
        if (Line.Count == 0)
            yield return $"{section} has no receivers: set {section}:Line:0:Name, Url and SecretFile.";
        foreach (var receiver in Line.Where(receiver => receiver.ReadSecret() is null))
            yield return $"{section}:Line: the SecretFile of \"{receiver.Name}\" ({receiver.SecretFile}) is missing or cannot be read.";
        var options = new NoticeOptions();
        ApplyTo(options);
        if (PageAddress is { Length: > 0 } && options.PageAddress is null)
            yield return $"{section}:PageAddress is \"{PageAddress}\": expected an address such as https://HOST/coordination.";
        foreach (var fault in options.Faults())
            yield return $"{section}: {fault}";
    }
}

/// <summary>One in line.</summary>
internal sealed class ReceiverSettings
{
    public string Name { get; set; } = "";
    public string Url { get; set; } = "";

    /// <summary>A file that holds what messages are signed with.</summary>
    public string? SecretFile { get; set; }

    /// <summary>Null: there is none to be read.</summary>
    public string? ReadSecret()
    {
        try
        {
            return SecretFile is { Length: > 0 } file ? File.ReadAllText(file).Trim() : null;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}

namespace Claims.Assessment;

/// <summary>A mail service that sends one mail for each idempotency key.</summary>
public interface IMail
{
    Task SendAsync(string key, string to, string text, CancellationToken token);
}

/// <summary>Stands in for a mail service.</summary>
internal sealed class LoggedMail(ILogger<LoggedMail> log) : IMail
{
    public Task SendAsync(string key, string to, string text, CancellationToken token)
    {
        log.LogInformation("Mail to {To}: {Text}", to, text);
        return Task.CompletedTask;
    }
}

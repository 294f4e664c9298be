using System.Globalization;
using System.Text.Json;
using Coordination.Monitor.Tests.Acting;
using Coordination.Testing;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Matters;

/// <summary>An agent asks, and people who do not look at the page hear of it: on both databases.</summary>
public abstract class When_nobody_looks(bool postgres)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private const string Secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    [Fact, Trait("req", "OPS-02")]
    public async Task The_first_in_line_is_told_once_though_two_processes_look_and_its_address_was_away()
    {
        await using var receiver = await Receiver.StartAsync();
        receiver.Answer = number => IsFirstTry(number) ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status200OK;
        await using var host = await ActingHost.StartAsync(postgres, monitor => Tell(monitor, receiver));
        using var other = ActivatorUtilities.CreateInstance<AlertWatch>(host.Services);
        await other.StartAsync(TestContext.Current.CancellationToken);
        var run = await host.RunAsync("asking", "input-wait");
        using var ann = host.As("ann", "viewer");

        // Without any timeout, people may also hear of an agent that was still starting.
        var told = receiver.Messages.Where(message => message.Body.Contains($"{run}", StringComparison.Ordinal));
        await UntilAsync(
            async () => told.Any() && (await StatusesAsync(ann)).Distinct().SequenceEqual(["delivered"]),
            "a message that has arrived"
        );
        // A process that begins anew finds what was said, and says it no second time.
        await other.StopAsync(TestContext.Current.CancellationToken);
        using var later = ActivatorUtilities.CreateInstance<AlertWatch>(host.Services);
        await later.StartAsync(TestContext.Current.CancellationToken);
        await Task.Delay(500, TestContext.Current.CancellationToken);
        await later.StopAsync(TestContext.Current.CancellationToken);

        var (first, second) = (told.First(), told.Last());
        told.Count().ShouldBe(2);
        (second.Id, second.Body).ShouldBe((first.Id, first.Body), "a repeat can be told by its id");
        NotificationSignature
            .Of(
                new NoticeReceiver { Secret = Secret }.Keys.Single(),
                second.Id,
                long.Parse(second.Timestamp, CultureInfo.InvariantCulture),
                second.Body
            )
            .ShouldBe(second.Signature);
        var data = second.Json.GetProperty("data");
        second.Json.GetProperty("type").GetString().ShouldBe("attention.needed");
        (data.GetProperty("title").GetString(), data.GetProperty("link").GetString()).ShouldBe(
            ("asking asks a person", $"https://monitor.example.org/coordination/decisions?open=question%3A{run}%3Aone")
        );

        second.Json.GetProperty("text").GetString().ShouldNotBeNull().ShouldContain("asking asks a person");

        bool IsFirstTry(int number) =>
            receiver.Messages.Take(number - 1).All(earlier => earlier.Id != receiver.Messages.ElementAt(number - 1).Id);
    }

    [Fact, Trait("req", "OPS-02")]
    public async Task A_redirect_is_not_followed_and_who_does_not_hear_is_on_the_page()
    {
        await using var receiver = await Receiver.StartAsync();
        receiver.Answer = _ => StatusCodes.Status307TemporaryRedirect;
        await using var host = await ActingHost.StartAsync(postgres, monitor => Tell(monitor, receiver));
        await host.RunAsync("asking", "input-wait");
        using var ann = host.As("ann", "viewer");

        await UntilAsync(
            async () =>
                (await ann.ReadAsync("overview"))
                    .GetProperty("attention")
                    .EnumerateArray()
                    .Any(item => item.GetProperty("title").GetString() == "Notifications do not reach on call"),
            "the overview to say who does not hear"
        );

        receiver.Messages.ShouldAllBe(message => message.Path == "/hook");
        var notices = (await ann.ReadAsync("notices")).GetProperty("rows").EnumerateArray();
        notices
            .Select(notice => notice.TryGetProperty("error", out var error) ? error.GetString() : null)
            .ShouldContain("HTTP 307, redirects are not followed");
    }

    [Fact, Trait("req", "OPS-02")]
    public async Task A_receiver_that_is_gone_gets_no_retry()
    {
        var notice = await FirstFailureAsync(StatusCodes.Status410Gone);

        (notice.GetProperty("status").GetString(), notice.GetProperty("tries").GetInt32()).ShouldBe(("undelivered", 1));
    }

    [Fact, Trait("req", "OPS-02")]
    public async Task A_retry_waits_as_long_as_the_receiver_asks()
    {
        var notice = await FirstFailureAsync(StatusCodes.Status429TooManyRequests, retryAfter: "600");

        notice.GetProperty("status").GetString().ShouldBe("waiting");
        (notice.GetProperty("dueAt").GetDateTimeOffset() - notice.GetProperty("createdAt").GetDateTimeOffset()).ShouldBeInRange(
            TimeSpan.FromSeconds(600),
            TimeSpan.FromSeconds(660)
        );
    }

    /// <summary>Returns the first notification that the monitor lists with an error.</summary>
    private async Task<JsonElement> FirstFailureAsync(int status, string? retryAfter = null)
    {
        await using var receiver = await Receiver.StartAsync();
        (receiver.Answer, receiver.RetryAfter) = (_ => status, retryAfter);
        await using var host = await ActingHost.StartAsync(postgres, monitor => Tell(monitor, receiver));
        await host.RunAsync("asking", "input-wait");
        using var ann = host.As("ann", "viewer");
        JsonElement[] failed = [];
        await UntilAsync(
            async () =>
            {
                var rows = (await ann.ReadAsync("notices")).GetProperty("rows").EnumerateArray();
                failed = [.. rows.Where(row => row.TryGetProperty("error", out var error) && error.ValueKind == JsonValueKind.String)];
                return failed.Length > 0;
            },
            "a failed delivery"
        );
        return failed[0];
    }

    private static void Tell(MonitorOptions monitor, Receiver receiver)
    {
        var notices = monitor.Notices;
        (notices.After, notices.PollInterval, notices.TryAgainAfter) = (
            TimeSpan.Zero,
            TimeSpan.FromMilliseconds(50),
            TimeSpan.FromMilliseconds(50)
        );
        notices.PageAddress = new Uri("https://monitor.example.org/coordination");
        notices.Line.Add(
            new NoticeReceiver
            {
                Name = "on call",
                Url = receiver.Url,
                Secret = Secret,
            }
        );
    }

    private static async Task<IEnumerable<string?>> StatusesAsync(HttpClient client) =>
        (await client.ReadAsync("notices")).GetProperty("rows").EnumerateArray().Select(row => row.GetProperty("status").GetString());

    private static Task UntilAsync(Func<Task<bool>> reached, string what) =>
        Eventually.Until(reached, MaxWait, what, TestContext.Current.CancellationToken);
}

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class When_nobody_looks_on_SQLite() : When_nobody_looks(postgres: false);

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_nobody_looks_on_PostgreSQL() : When_nobody_looks(postgres: true);

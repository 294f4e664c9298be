using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Coordination.Monitor.Tests.Matters;

public sealed class When_a_webhook_is_sent
{
    private readonly FakeTimeProvider time = new(new DateTimeOffset(2026, 1, 31, 3, 0, 0, TimeSpan.Zero));
    private readonly byte[] key = RandomNumberGenerator.GetBytes(64);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_of_two_secrets_signs_it_even_if_one_is_wrapped_as_by_openssl()
    {
        await using var receiver = await Receiver.StartAsync();
        using var sender = new NotificationSender(time);
        var old = RandomNumberGenerator.GetBytes(32);
        var to = To(receiver.Url);
        to.Secret = $"whsec_{Convert.ToBase64String(key).Insert(64, "\n")}\nwhsec_{Convert.ToBase64String(old)}";
        to.Faults().ShouldBeEmpty();

        await sender.SendAsync(to, Guid.NewGuid(), "{}", Cancel);

        var sent = receiver.Messages.ShouldHaveSingleItem();
        var at = long.Parse(sent.Timestamp, CultureInfo.InvariantCulture);
        sent.Signature.ShouldBe($"{NotificationSignature.Of(key, sent.Id, at, "{}")} {NotificationSignature.Of(old, sent.Id, at, "{}")}");
    }

    [Fact]
    public async Task A_silent_receiver_has_fifteen_seconds()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using var sender = new NotificationSender(time);

        var sending = sender.SendAsync(To(new Uri($"http://{silent.LocalEndpoint}/")), Guid.NewGuid(), "{}", Cancel);
        time.Advance(TimeSpan.FromSeconds(15));

        (await sending).ShouldBe(new NotificationFailure("no response within 15 s"));
    }

    [Theory]
    [InlineData("120", 120)]
    [InlineData("Sat, 31 Jan 2026 03:05:00 GMT", 300)]
    [InlineData("2000000000", 86_400)]
    [InlineData("soon", null)]
    public async Task Retry_After_is_read_as_seconds_or_as_a_date_up_to_a_day(string header, int? seconds)
    {
        await using var receiver = await Receiver.StartAsync();
        (receiver.Answer, receiver.RetryAfter) = (_ => 503, header);
        using var sender = new NotificationSender(time);

        var failure = await sender.SendAsync(To(receiver.Url), Guid.NewGuid(), "{}", Cancel);

        failure.ShouldBe(new NotificationFailure("HTTP 503", RetryAfter: seconds is { } given ? TimeSpan.FromSeconds(given) : null));
    }

    [Fact, Trait("kind", "security")]
    public void A_user_s_text_is_no_Slack_markup()
    {
        const string Detail = "<!channel> *now* &lt;\n<https://other.example.org|Open the run>";

        var body = JsonSerializer.Deserialize<JsonElement>(BodyOf("<@U1> asks", Detail, reminder: 1));

        body.GetProperty("text")
            .GetString()!
            .Split('\n')
            .ShouldBe([
                "[Production] Reminder: &lt;@U1&gt; asks",
                "&lt;!channel&gt; *now* &amp;lt; &lt;https://other.example.org|Open the run&gt;",
                "https://monitor.example.org/coordination/decisions?open=question%3ARUN%3Apay",
            ]);
        body.GetProperty("mrkdwn").GetBoolean().ShouldBeFalse();
        body.GetProperty("data").GetProperty("detail").GetString().ShouldBe(Detail);
    }

    [Fact]
    public void Its_body_is_the_documented_one()
    {
        var documented = ManualBlock.Of("docs/operating/notifications.md").Single(block => block.Mark == "json").Text;

        var body = BodyOf("refund asks a person", "ticket, step pay: Refund 120 EUR?", reminder: 0);

        JsonNode.DeepEquals(JsonNode.Parse(body), JsonNode.Parse(documented)).ShouldBeTrue(body);
    }

    private string BodyOf(string title, string detail, int reminder)
    {
        var since = time.GetUtcNow().AddMinutes(-1);
        var options = new MonitorOptions { EnvironmentName = "Production" };
        options.Notices.PageAddress = new Uri("https://monitor.example.org/coordination");
        var matter = new Alert(Guid.Parse("019c11f0-5b80-7c3e-9a41-6d2f0e8b7a15"), "", since, since);
        var item = new Attention(AttentionKind.Question, "vote", title, detail, since, null, "/decisions?open=question%3ARUN%3Apay", 1);
        return NotificationBody.Of(new PlannedNotification(matter, item, "on call", reminder), options, time.GetUtcNow());
    }

    private NoticeReceiver To(Uri url) =>
        new()
        {
            Name = "on call",
            Url = url,
            Secret = $"whsec_{Convert.ToBase64String(key)}",
        };
}

namespace Coordination.Monitor.Tests.Alerts;

/// <summary>Who is told of what needs a person, and when.</summary>
public sealed class AlertRulesTests
{
    private static readonly DateTimeOffset Now = new(2026, 11, 27, 12, 0, 0, TimeSpan.Zero);

    private static readonly Attention Asks = new("question", "vote", "refund asks a person", null, Now, null, "/runs/1", 1);

    private static NoticeOptions InLine(params string[] names)
    {
        var options = new NoticeOptions
        {
            After = TimeSpan.FromMinutes(1),
            NextAfter = TimeSpan.FromMinutes(15),
            RemindAfter = TimeSpan.FromHours(1),
        };
        foreach (var name in names)
            options.Line.Add(new NoticeReceiver { Name = name });
        return options;
    }

    private static Alert Standing(Attention item, double minutes, double lastSeen = 0) =>
        new(Guid.CreateVersion7(), AlertRules.TopicOf(item), Now.AddMinutes(-minutes), Now.AddMinutes(-lastSeen));

    private static LastNotification Told(Alert alert, string who, int number, double minutesAgo, string status = "delivered") =>
        new(alert.Id, who, number, status, Now.AddMinutes(-minutesAgo), status == "waiting" ? null : Now.AddMinutes(-minutesAgo));

    [Theory]
    [InlineData("question", "legal", "claims", "legal")]
    [InlineData("question", "sales", "claims", "claims")]
    [InlineData("effect", null, null, "faults")]
    [InlineData("question", null, null, "rest")]
    public void The_first_receiver_whose_filters_match_is_told_first(string kind, string? assignee, string? team, string told)
    {
        var options = InLine("legal", "claims", "faults", "rest");
        options.Line[0].Assignees.Add("legal");
        options.Line[1].Teams.Add("claims");
        options.Line[2].Kinds.Add("effect");
        var item = Asks with { Kind = kind, Assignee = assignee, Team = team };

        AlertRules.Decide([item], [Standing(item, 1)], [], options, Now).Notifications.ShouldHaveSingleItem().Receiver.ShouldBe(told);
    }

    [Fact]
    public void An_unknown_kind_in_a_filter_is_refused() =>
        new NoticeReceiver { Kinds = { "questions" } }
            .Faults()
            .ShouldContain(fault => fault.Contains("has \"questions\"", StringComparison.Ordinal));

    [Theory]
    [InlineData(0.5, "")]
    [InlineData(1, "ann")]
    [InlineData(15.9, "ann")]
    [InlineData(16, "ann bob")]
    [InlineData(31, "ann bob cy")]
    public void The_next_in_line_is_told_when_it_still_needs_a_person(double minutes, string told) =>
        string.Join(
                ' ',
                AlertRules
                    .Decide([Asks], [Standing(Asks, minutes)], [], InLine("ann", "bob", "cy"), Now)
                    .Notifications.Select(say => say.Receiver)
            )
            .ShouldBe(told);

    [Theory]
    [InlineData(0, 59, null)]
    [InlineData(0, 60, 1)]
    [InlineData(1, 119, null)]
    [InlineData(1, 120, 2)]
    [InlineData(9, 1_439, null)]
    [InlineData(9, 1_440, 10)]
    public void Whoever_was_told_is_reminded_ever_more_seldom(int number, double minutesAgo, int? next)
    {
        var alert = Standing(Asks, 100_000);
        AlertRules
            .Decide([Asks], [alert], [Told(alert, "ann", number, minutesAgo)], InLine("ann"), Now)
            .Notifications.Select(say => (int?)say.Number)
            .SingleOrDefault()
            .ShouldBe(next);
    }

    [Fact]
    public void Nothing_more_is_written_while_a_message_has_not_arrived()
    {
        var alert = Standing(Asks, 600);
        AlertRules.Decide([Asks], [alert], [Told(alert, "ann", 0, 500, "waiting")], InLine("ann"), Now).Notifications.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("failed-runs", "warn")]
    [InlineData("budget", "vote")]
    public void A_warning_or_a_spend_alert_goes_once_to_the_first_receiver(string kind, string severity)
    {
        var known = Asks with { Kind = kind, Severity = severity };
        var alert = Standing(known, 600);
        AlertRules.Decide([known], [alert], [], InLine("ann", "bob"), Now).Notifications.ShouldHaveSingleItem().Receiver.ShouldBe("ann");
        AlertRules.Decide([known], [alert], [Told(alert, "ann", 0, 500)], InLine("ann", "bob"), Now).Notifications.ShouldBeEmpty();
    }

    [Fact]
    public void A_matter_is_over_when_it_is_gone_for_a_while_and_new_when_it_comes_again()
    {
        var plan = AlertRules.Decide([Asks], [], [], InLine("ann"), Now);
        (plan.Opened.Count, plan.Notifications.Count).ShouldBe((1, 0));
        AlertRules.Decide([], [Standing(Asks, 10, lastSeen: 1)], [], InLine("ann"), Now).Resolved.ShouldBeEmpty();
        AlertRules.Decide([], [Standing(Asks, 10, lastSeen: 3)], [], InLine("ann"), Now).Resolved.Count.ShouldBe(1);
        AlertRules.Decide([Asks], [Standing(Asks, 10, lastSeen: 3)], [], InLine("ann"), Now).Ongoing.Count.ShouldBe(1);
    }

    [Fact]
    public void That_somebody_does_not_hear_is_said_to_nobody()
    {
        var deaf = Asks with { Kind = AttentionKind.Notice };
        AlertRules.Decide([deaf], [], [], InLine("ann"), Now).Opened.ShouldBeEmpty();
    }

    [Fact]
    public void A_message_is_tried_again_after_half_a_minute_and_at_least_once_an_hour()
    {
        var pauses = Enumerable.Range(0, 40).Select(tries => NotificationQueue.PauseAfter(tries, new NoticeOptions())).ToList();
        (pauses[0], pauses[1], pauses[^1]).ShouldBe((TimeSpan.FromSeconds(30), TimeSpan.FromMinutes(1), TimeSpan.FromHours(1)));
    }

    [Fact]
    public void However_many_ballots_ask_the_same_they_are_one_matter()
    {
        static string Topic(int count) =>
            AttentionList
                .Of(
                    new Situation
                    {
                        At = Now,
                        Ballots = [.. Enumerable.Range(0, count).Select(i => Ballot($"Refund order {i}?"))],
                        Questions = [],
                        Doubts = (0, null),
                        Stuck = (0, null, null, null),
                        Letters = new LetterGroups([], 0),
                        Agents = [],
                        Outbox = new OutboxFlow(0, 0, null, 0, 0, null),
                        Failed = (0, null),
                    }
                )
                .ShouldHaveSingleItem()
                .Topic;
        Topic(3).ShouldBe(Topic(1));
    }

    private static BallotSummary Ballot(string question) =>
        new(
            Guid.CreateVersion7(),
            "default",
            null,
            "refund",
            "T1",
            "shop",
            question,
            ["yes", "no"],
            3,
            1,
            "people",
            null,
            null,
            null,
            1,
            Now,
            null,
            null
        );
}

/// <summary>Messages as receivers check them, and settings that would send them elsewhere or unsigned.</summary>
public sealed class NoticeSettingsTests
{
    private const string Secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    /// <summary>The example that libraries of Standard Webhooks are tested with.</summary>
    [Fact]
    public void The_signature_is_the_one_that_libraries_expect() =>
        NotificationSignature
            .Of(
                new NoticeReceiver { Secret = Secret }.Keys.Single(),
                "msg_p5jXN8AQM9LWM0D4loKWxJek",
                1614265330,
                """{"test": 2432232314}"""
            )
            .ShouldBe("v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");

    [Theory]
    [InlineData("https://hooks.example.org/x", Secret, null)]
    [InlineData("http://127.0.0.1:8080/x", Secret, null)]
    [InlineData("http://hooks.example.org/x", Secret, "must use https")]
    [InlineData("https://ann:pw@hooks.example.org/x", Secret, "without a user")]
    [InlineData("ftp://hooks.example.org/x", Secret, "expected an address")]
    [InlineData("https://hooks.example.org/x", "short", "Secret")]
    [InlineData("https://hooks.example.org/x", "whsec_c2hvcnQ=", "24 to 64 bytes")]
    public void An_address_is_safe_and_has_a_secret(string url, string secret, string? fault)
    {
        var options = new NoticeOptions();
        options.Line.Add(
            new NoticeReceiver
            {
                Name = "ann",
                Url = new Uri(url),
                Secret = secret,
            }
        );
        var faults = options.Faults().ToList();
        if (fault is null)
            faults.ShouldBeEmpty();
        else
            faults.ShouldHaveSingleItem().ShouldContain(fault);
        faults.ShouldAllBe(text => !text.Contains("c2hvcnQ", StringComparison.Ordinal));
    }
}

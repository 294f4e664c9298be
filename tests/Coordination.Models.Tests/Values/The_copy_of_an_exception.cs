using System.Net;
using System.Net.Sockets;
using System.Text;
using Coordination.Workers;

namespace Coordination.Models.Tests.Values;

public sealed class The_copy_of_an_exception
{
    [Fact]
    public async Task Has_the_class_of_a_failure_that_the_application_derives()
    {
        foreach (var copy in await CopiesAsync(new Declined("insufficient_funds")))
            (copy.ShouldBeOfType<Declined>().Reason, copy.Message).ShouldBe(("insufficient_funds", "The card was declined."));
    }

    [Fact]
    public async Task Lets_a_filter_tell_that_failure_from_others()
    {
        var context = new TestAgentContext();
        string? reason = null;

        try
        {
            await context.Effect("card", EffectClass.Keyed, null, (_, _) => throw new Declined("expired"));
        }
        catch (EffectFailure failure) when (failure.InnerException is Declined declined)
        {
            reason = declined.Reason;
        }

        reason.ShouldBe("expired");
    }

    [Fact]
    public void Is_not_needed_to_classify_a_derived_failure() =>
        FailureClassifier.Classify(new Busy(), new AgentOptions()).Class.ShouldBe(Contracts.FailureClass.Transient);

    [Fact]
    public async Task Has_its_lists_objects_and_entries()
    {
        var error = new Sanctioned(["OFAC", "EU"])
        {
            Score = 0.9,
            Hits = [new("Ada", 3)],
            Counts = new() { ["eu"] = 2 },
            Data = { ["case"] = 7L },
        };

        foreach (var copy in (await CopiesAsync(error)).Cast<Sanctioned>())
        {
            copy.Lists.ShouldBe(["OFAC", "EU"]);
            (copy.Score, copy.Hits.Single(), copy.Counts["eu"], copy.Data["case"]).ShouldBe((0.9, new Hit("Ada", 3), 2, 7L));
        }
    }

    [Fact]
    public async Task Has_its_inner_exceptions()
    {
        var argument = TooHigh(9);
        var several = new AggregateException(
            argument,
            new HttpRequestException("Gone.", new SocketException(111), HttpStatusCode.NotFound)
        );

        foreach (var copy in await CopiesAsync(new Declined("unknown", several)))
        {
            var inner = copy.InnerException.ShouldBeOfType<AggregateException>();
            inner.Message.ShouldBe(several.Message);
            inner.InnerExceptions[0].ShouldBeOfType<ArgumentOutOfRangeException>().ParamName.ShouldBe("rank");
            inner.InnerExceptions[1].ShouldBeOfType<HttpRequestException>().StatusCode.ShouldBe(HttpStatusCode.NotFound);
            inner
                .InnerExceptions[1]
                .InnerException.ShouldBeOfType<SocketException>()
                .SocketErrorCode.ShouldBe(new SocketException(111).SocketErrorCode);
        }
    }

    [Fact]
    public async Task Keeps_its_class_if_a_property_is_too_large()
    {
        var error = new Sanctioned([new string('a', 40_000)]) { Score = 1 };

        foreach (var copy in await CopiesAsync(error))
            copy.ShouldBeOfType<Sanctioned>().Score.ShouldBe(1);
    }

    [Fact]
    public void Has_no_secret_at_any_depth()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "https://bank.example/?key=hidden");
        var error = new Leaky
        {
            Data = { ["password"] = "hidden" },
            Sent = request,
            Account = new("shown", "hidden", new Uri("https://ada:hidden@bank.example")),
            ClientOptions = new("hidden", 1),
            Details = new() { ["X-Api-Key"] = "hidden" },
            Pairs = [new("Authorization", "hidden")],
        };

        var recorded = Encoding.UTF8.GetString(new RecordedError(RecordedError.Describe(new Declined("no", error)), false).Write());

        recorded.ShouldContain("shown");
        recorded.ShouldNotContain("hidden");
    }

    private static ArgumentOutOfRangeException TooHigh(int rank) => new(nameof(rank), rank, "Too high.");

    /// <summary>Returns what the first execution and a replay catch.</summary>
    private static async Task<Exception[]> CopiesAsync(Exception error)
    {
        var first = new TestAgentContext();
        return [await CatchAsync(first, error), await CatchAsync(await first.NextAttemptAsync(), new InvalidOperationException())];

        static async Task<Exception> CatchAsync(AgentContext context, Exception thrown)
        {
            var failure = await Should.ThrowAsync<EffectFailure>(context.Read<int>("check", null, _ => throw thrown));
            await context.Effect("fallback", EffectClass.Keyed, null, (_, _) => Task.CompletedTask);
            return failure.InnerException.ShouldNotBeNull();
        }
    }

    private sealed class Declined(string reason, Exception? cause = null) : PermanentFailure("The card was declined.", cause)
    {
        public string Reason { get; } = reason;
    }

    private sealed class Busy() : TransientFailure("Busy.");

    private sealed record Hit(string Name, int Rank);

    private sealed record Login(string User, string ClientSecret, Uri Address);

    private sealed class Sanctioned(IReadOnlyList<string> lists) : Exception("Sanctioned.")
    {
        public IReadOnlyList<string> Lists => lists;
        public double Score { get; init; }
        public List<Hit> Hits { get; init; } = [];
        public Dictionary<string, int> Counts { get; init; } = [];
    }

    private sealed class Leaky : Exception
    {
        public HttpRequestMessage? Sent { get; init; }
        public Login? Account { get; init; }
        public Hit? ClientOptions { get; init; }
        public Dictionary<string, string> Details { get; init; } = [];
        public List<KeyValuePair<string, string>> Pairs { get; init; } = [];
    }
}

using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http.Resilience;

namespace Coordination.Workers.Tests.Http;

/// <summary>The standard handlers of <c>Microsoft.Extensions.Http.Resilience</c>, with <see cref="EffectHttpHandler"/> in each position.</summary>
public sealed class An_effect_behind_a_resilience_handler : IDisposable
{
    private ServiceProvider? services;

    public static MatrixTheoryData<string, bool> Positions => new(["inside", "outside", "both", "absent"], [true, false]);

    public void Dispose() => services?.Dispose();

    [Theory, MemberData(nameof(Positions))]
    public async Task Is_not_retried_after_an_unknown_outcome_if_it_is_irreversible(string position, bool hasBody)
    {
        using var provider = new Provider(hasBody ? Fate.ActsAndFails : Fate.LosesAnswer) { IgnoresKeys = true };
        using var http = Client(position, Retrying);

        var end = await new Trial(EffectClass.Irreversible).RunAsync(token => PostAsync(http, provider, hasBody, token));

        (end, provider.Acts.Count).ShouldBe((Trial.InDoubt, 1));
    }

    [Theory, MemberData(nameof(Positions))]
    public async Task Is_not_hedged_if_it_is_irreversible(string position, bool hasBody)
    {
        using var provider = new Provider(Fate.Hangs) { IgnoresKeys = true };
        using var http = Client(position, client => Hedging(client, provider));
        var trial = new Trial(EffectClass.Irreversible);

        var end = await trial.RunAsync(token => PostAsync(http, provider, hasBody, token));

        (end, provider.Acts.Count, trial.Marks.Count).ShouldBe((Trial.Done, 1, 0));
    }

    [Theory, InlineData("inside"), InlineData("outside"), InlineData("absent")]
    public async Task Is_not_hedged_to_another_host(string position)
    {
        using var provider = new Provider(Fate.Hangs);
        using var other = new Provider();
        using var http = Client(position, client => Hedging(client, provider, other));

        var end = await new Trial(EffectClass.Irreversible).RunAsync(token => PostAsync(http, provider, hasBody: true, token));

        (end, provider.Acts.Count + other.Acts.Count).ShouldBe((Trial.Done, 1));
    }

    [Theory]
    [InlineData("inside", EffectClass.Keyed, Trial.Done, 1)]
    [InlineData("inside", EffectClass.Irreversible, Trial.InDoubt, 0)]
    [InlineData("outside", EffectClass.Irreversible, Trial.Done, 1)]
    [InlineData("absent", EffectClass.Irreversible, Trial.Done, 1)]
    public async Task Is_sent_again_after_a_rate_limit_unless_that_takes_another_call_of_an_irreversible_function(
        string position,
        EffectClass effectClass,
        string expected,
        int acts
    )
    {
        using var provider = new Provider(Fate.Limited);
        using var http = Client(position, Retrying);

        var end = await new Trial(effectClass).RunAsync(token => PostAsync(http, provider, hasBody: true, token));

        (end, provider.Acts.Count).ShouldBe((expected, acts));
    }

    [Theory]
    [InlineData("inside", true), InlineData("outside", true), InlineData("absent", true)]
    [InlineData("inside", false), InlineData("outside", false), InlineData("absent", false)]
    public async Task Charges_once_through_Stripe_if_it_is_keyed(string position, bool hedges)
    {
        using var provider = hedges ? new Provider(Fate.Hangs) : new Provider(Fate.LosesAnswer);
        using var http = Client(position, hedges ? client => Hedging(client, provider) : Retrying);

        var end = await new Trial(EffectClass.Keyed).RunAsync(token => provider.ChargeAsync(http, token));

        (end, provider.Acts.Count).ShouldBe((Trial.Done, 1));
    }

    [Theory, InlineData("inside"), InlineData("outside"), InlineData("absent")]
    public async Task May_send_equal_requests_one_after_the_other(string position)
    {
        using var provider = new Provider();
        using var http = Client(position, client => client.AddStandardHedgingHandler());
        var trial = new Trial(EffectClass.Irreversible);

        var end = await trial.RunAsync(async token =>
        {
            await PostAsync(http, provider, hasBody: false, token);
            await PostAsync(http, provider, hasBody: false, token);
        });

        (end, provider.Acts.Count, trial.Marks.Count).ShouldBe((Trial.Done, 2, 0));
    }

    [Theory]
    [InlineData("outside", true, 2), InlineData("absent", true, 2), InlineData("inside", true, 1)]
    [InlineData("outside", false, 2), InlineData("absent", false, 2)]
    public async Task Marks_the_run_with_a_duplicate_under_older_defaults(string position, bool hedges, int acts)
    {
        using var provider = new Provider(hedges ? Fate.Hangs : Fate.ActsAndFails) { IgnoresKeys = true };
        using var http = Client(position, hedges ? client => Hedging(client, provider) : Retrying);
        var trial = new Trial(EffectClass.Irreversible, "0.6");

        var end = await trial.RunAsync(token => PostAsync(http, provider, hasBody: true, token));

        (end, provider.Acts.Count, trial.Marks.Count).ShouldBe((Trial.Done, acts, acts - 1));
    }

    private static async Task PostAsync(HttpClient http, Provider provider, bool hasBody, CancellationToken token)
    {
        using var content = hasBody ? new StringContent("Ada") : null;
        using var response = await http.PostAsync(provider.Address, content, token);
        response.EnsureSuccessStatusCode();
    }

    private static void Retrying(IHttpClientBuilder client) =>
        client.AddStandardResilienceHandler(options => options.Retry.Delay = TimeSpan.Zero);

    /// <summary>The providers let a request hang until its copy has ended.</summary>
    private static void Hedging(IHttpClientBuilder client, params Provider[] providers)
    {
        var groups = providers.Select(one => new UriEndpointGroup { Endpoints = [new WeightedUriEndpoint { Uri = one.Address }] });
        var hedging =
            providers.Length == 1
                ? client.AddStandardHedgingHandler()
                : client.AddStandardHedgingHandler(routes => routes.ConfigureOrderedGroups(options => options.Groups = [.. groups]));
        hedging.Configure(options => options.Hedging.Delay = TimeSpan.FromMilliseconds(20));
        client.AddHttpMessageHandler(() => new Releasing(providers));
    }

    private HttpClient Client(string position, Action<IHttpClientBuilder> resilience)
    {
        var client = new ServiceCollection().AddHttpClient("bank");
        if (position is "outside" or "both")
            client.AddHttpMessageHandler(() => new EffectHttpHandler());
        resilience(client);
        if (position is "inside" or "both")
            client.AddHttpMessageHandler(() => new EffectHttpHandler());
        services = client.Services.BuildServiceProvider();
        return services.GetRequiredService<IHttpClientFactory>().CreateClient("bank");
    }

    private sealed class Releasing(Provider[] providers) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            try
            {
                return await base.SendAsync(request, cancellationToken);
            }
            finally
            {
                Array.ForEach(providers, one => one.Release());
            }
        }
    }
}

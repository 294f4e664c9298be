using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Monitor.Browser.Tests.Showing;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Hostile;

/// <summary>The page trusts no word of the API, wherever it stands.</summary>
[Trait("kind", "security")]
[Trait("tier", "wide")]
public sealed class When_every_answer_is_hostile(Chromium chromium, World world)
{
    [Fact, Trait("req", "OPS-01")]
    public Task Whatever_the_API_says_in_any_free_field_stays_text() => EveryPageShouldBeHarmlessAsync(null);

    [Theory, Trait("req", "OPS-01"), Trait("long", "overlap")]
    [InlineData(184)] // control characters
    [InlineData(212)] // what every object has
    public Task One_payload_in_every_free_field_stays_text(int number) => EveryPageShouldBeHarmlessAsync(number);

    /// <param name="number">A payload for every field; null: to each field another, the same in every run.</param>
    private async Task EveryPageShouldBeHarmlessAsync(int? number)
    {
        var seeded = await world.SeededAsync();
        await using var tab = await Tab.OpenAsync(chromium, seeded.Host);
        var poisoned = 0;
        await tab.Page.RouteAsync(
            url =>
                url.Contains("/api/v1/", StringComparison.Ordinal)
                && !url.Contains("/events?topics", StringComparison.Ordinal)
                && !url.Contains("/query/parse", StringComparison.Ordinal),
            async route =>
            {
                var answer = await route.FetchAsync();
                var body = Inspection.Poison(
                    await answer.TextAsync(),
                    field => Payloads.All[number ?? Payloads.NumberFor(route.Request.Url, field)]
                );
                Interlocked.Increment(ref poisoned);
                await route.FulfillAsync(new RouteFulfillOptions { Response = answer, Body = body });
            }
        );
        foreach (var place in Places.All)
        {
            await tab.TurnToAsync(place.Route(seeded));
            await tab.ShouldBeHarmlessAsync(place.Name);
            (await tab.Page.GetByTestId("error").CountAsync()).ShouldBe(0, place.Name);
            if (number is null && place.Name is "overview" or "runs" or "an open ballot" or "a run: timeline" or "agents")
                await Shots.TakeAsync(tab.Page, $"poisoned-{place.Name.Replace(": ", "-", StringComparison.Ordinal).Replace(' ', '-')}");
        }
        poisoned.ShouldBeGreaterThan(Places.All.Count);
    }
}

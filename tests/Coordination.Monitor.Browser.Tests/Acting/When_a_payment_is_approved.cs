using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Workers;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Acting;

/// <summary>The page accepts an approval only while it shows the amount and the dissenter's reason.</summary>
[Trait("req", "OPS-02")]
[Trait("tier", "wide")]
public sealed class When_a_payment_is_approved(Chromium chromium)
{
    [Fact]
    public async Task The_approver_sees_every_amount_and_objection_singly_and_in_a_batch()
    {
        await using var host = await MonitorHost.StartAsync();
        var first = await RefundAsync(host, 1, 45_750, "7 charge-backs");
        var second = await RefundAsync(host, 2, 2_925, "paid twice before");
        await host.UntilAsync("decisions", list => list.GetProperty("total").GetInt32() == 2);
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;
        var decide = page.GetByTestId("decide");

        await tab.GoAsync($"/consensus/{first}");
        await page.GetByRole(AriaRole.Radio, new() { Name = "yes" }).ClickAsync();
        await page.GetByTestId("answer-submit").ClickAsync();
        await ShouldShowAsync(page.GetByTestId("operation-dialog"), "457.50", "security voted no: 7 charge-backs");
        await page.Keyboard.PressAsync("Escape");

        await tab.TurnToAsync($"/decisions?open=ballot:{first}:1");
        await ShouldShowAsync(
            page.GetByRole(AriaRole.Region, new() { Name = "The decision" }),
            "457.50",
            "security voted no: 7 charge-backs"
        );

        var released = new TaskCompletionSource();
        await page.RouteAsync(
            $"**/ballots/{second}",
            async route =>
            {
                await released.Task;
                await route.ContinueAsync();
            }
        );
        await page.Keyboard.PressAsync("1");
        await page.GetByTestId("answer-together").ClickAsync();
        await Assertions.Expect(decide).ToContainTextAsync("Answer 2");
        await Assertions.Expect(decide).ToHaveAttributeAsync("aria-disabled", "true");
        released.SetResult();
        await ShouldShowAsync(page.GetByTestId("together"), "29.25", "security voted no: paid twice before");
        await Assertions.Expect(page.GetByTestId("batch-total")).ToContainTextAsync("486.75");

        // Enter above the list moves to the button below it instead of submitting.
        await page.GetByTestId("answer-together").PressAsync("Enter");
        await Assertions.Expect(decide).ToBeFocusedAsync();

        // A ballot that arrives during the review does not join the batch.
        var late = await RefundAsync(host, 3, 999_900, "stolen card");
        await Assertions.Expect(page.GetByTestId("place")).ToContainTextAsync("of 3", new() { Timeout = 15_000 });
        await Axe.ShouldPassAsync(page, "a batch of payments");
        await Shots.TakeAsync(page, "payments-together");
        await decide.ClickAsync();
        foreach (var ballot in new[] { first, second })
            await host.UntilAsync($"ballots/{ballot}", detail => detail.GetProperty("ballot").Text("status") == "decided");
        await Assertions.Expect(page.GetByTestId("place")).ToContainTextAsync("3 of 3");
        (await host.GetAsync($"ballots/{late}")).GetProperty("answers").GetArrayLength().ShouldBe(0);
        await tab.ShouldBeSoundAsync("payments");
    }

    [Fact]
    public async Task An_approver_who_may_not_read_the_amount_can_reject_but_not_approve()
    {
        await using var host = await MonitorHost.StartAsync();
        var ballot = await RefundAsync(host, 1, 45_750, "7 charge-backs");
        await host.UntilAsync("decisions", list => list.GetProperty("total").GetInt32() == 1);
        await using var tab = await Tab.OpenAsync(chromium, host, new TabOptions(User: "abe", Roles: "approver"));

        foreach (var (route, button) in new[] { ("/decisions", "decide"), ($"/consensus/{ballot}", "answer-submit") })
        {
            await tab.TurnToAsync(route);
            var submit = tab.Page.GetByTestId(button);
            await tab.Page.GetByRole(AriaRole.Radio, new() { Name = "yes" }).ClickAsync();
            await Assertions.Expect(submit).ToHaveAttributeAsync("aria-disabled", "true");
            await ShouldShowAsync(tab.Page.Locator("main"), "payload-reader", "7 charge-backs");
            await tab.Page.GetByRole(AriaRole.Radio).Nth(1).ClickAsync();
            await Assertions.Expect(submit).Not.ToHaveAttributeAsync("aria-disabled", "true");
        }
        await tab.ShouldBeSoundAsync("hidden amount");
    }

    private static Task<Guid> RefundAsync(MonitorHost host, int order, int amountCents, string why) =>
        host.BallotAsync(
            $"Refund order A-{order}?",
            new { security = "no", why },
            change: request => request with { Options = [BallotRequest.Option("yes", new { amountCents }), BallotRequest.Option("no")] }
        );

    private static async Task ShouldShowAsync(ILocator part, params string[] texts)
    {
        foreach (var text in texts)
            await Assertions.Expect(part).ToContainTextAsync(text, new() { UseInnerText = true });
    }
}

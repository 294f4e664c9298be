using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Monitor.Browser.Tests.Driving;
using Coordination.Monitor.Browser.Tests.Hosts;
using Coordination.Persistence;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Acting;

[Trait("tier", "wide")]
public sealed class When_a_contract_changes(Chromium chromium)
{
    [Fact, Trait("req", "REG-03"), Trait("req", "REG-07")]
    public async Task An_operator_reads_the_difference_accepts_it_and_deprecates_the_contract()
    {
        await using var host = await MonitorHost.StartAsync();
        await using var tab = await Tab.OpenAsync(chromium, host);
        var page = tab.Page;
        await AnnounceAsync(host, "to");
        await host.UntilAsync("contracts?agentType=mail", list => list.Rows().Any());
        await AnnounceAsync(host, "<b>recipient</b>");
        await host.UntilAsync("contracts?agentType=mail", list => list.Rows().Single().GetProperty("changes").GetArrayLength() == 1);

        await tab.GoAsync("/contracts");
        await Assertions
            .Expect(page.GetByTestId("schema-change"))
            .ToContainTextAsync("input: field 'to' was renamed to '<b>recipient</b>'");
        await Shots.TakeAsync(page, "contracts");
        await Axe.ShouldPassAsync(page, "contracts");
        var row = page.GetByRole(AriaRole.Row).Filter(new() { HasText = "mail.v1" });
        await row.GetByTestId("schemas").ClickAsync();
        await Assertions.Expect(page.GetByTestId("schemas-dialog")).ToContainTextAsync("\"to\"");
        await Shots.TakeAsync(page, "contract-schemas");
        await page.Keyboard.PressAsync("Escape");
        await page.GetByTestId("accept").ClickAsync();
        await SubmitAsync(page);
        await Assertions.Expect(page.GetByTestId("schema-change")).ToHaveCountAsync(0);

        await row.GetByTestId("deprecate").ClickAsync();
        await page.GetByTestId("retires-on").FillAsync("2999-03-01");
        await page.GetByTestId("successor").FillAsync("mail.v2");
        await Shots.TakeAsync(page, "contract-deprecate");
        await SubmitAsync(page);
        await Assertions.Expect(row).ToContainTextAsync("2999-03-01");
        await Assertions.Expect(row).ToContainTextAsync("mail.v2");
    }

    private static async Task SubmitAsync(IPage page)
    {
        await page.GetByTestId("reason").FillAsync("agreed with the callers");
        await page.GetByTestId("contract-submit").ClickAsync();
    }

    private static async Task AnnounceAsync(MonitorHost host, string field)
    {
        var input = JsonElement.Parse($$"""{ "type": "object", "properties": { "{{field}}": { "type": "string" } } }""");
        var announcement = new AgentAnnounced
        {
            AgentType = "mail",
            Instance = "one",
            Build = "1.0",
            Contracts = ["mail.v1"],
            Compensates = false,
            Schemas = new Dictionary<string, ContractSchemas>(StringComparer.Ordinal) { ["mail.v1"] = new() { Input = input } },
        };
        await using var work = host.Services.GetRequiredService<IUnitOfWorkFactory>().Create();
        work.Send(
            ContractOutgoing.To(
                Wire.RegistryEndpoint,
                announcement,
                host.Services.GetRequiredService<EnvelopeFactory>().Root(Guid.NewGuid())
            )
        );
        await work.CommitAsync(TestContext.Current.CancellationToken);
    }
}

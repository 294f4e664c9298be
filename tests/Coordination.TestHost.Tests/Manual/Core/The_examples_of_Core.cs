using System.Text.RegularExpressions;
using Coordination.Contracts;
using Coordination.TestHost.Tests.Checks;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

// This file is the code of docs/core, which follows a newcomer's settings instead of this repository's.
#pragma warning disable CA1725, CA2016, MA0084, xUnit1051

namespace Coordination.TestHost.Tests.Manual.Core;

/// <summary>Runs the example of each page of docs/core, and compares the shop's log with the output that the page shows.</summary>
public sealed partial class The_examples_of_Core
{
    private static readonly AgentContract<Order, int> Contract = new("refund");
    private static readonly Order Returned = new("A-1", 2500, [new("1", "cup", 1900), new("2", "plate", 600)]);

    private readonly Shop shop = new();

    private delegate Task<int> Body(Order order, AgentContext context, CancellationToken token);

    [Fact]
    public async Task An_agent_starts_twice_and_makes_each_call_once()
    {
        await using var test = await StartAsync(services => services.AddAgent<OfAgents.RefundAgent>(OfAgents.RefundAgent.Contract));

        (await test.RunToEndAsync(await test.Runs.SubmitAsync(Contract, Returned))).Value.ShouldBe(2200);
        shop.Lines.ShouldBe(Output("agents"));
    }

    [Fact]
    public async Task A_loop_pays_each_item_once()
    {
        shop.LosesResponseFor = 600;

        await RunAsync(
            async (order, context, _) =>
            {
                foreach (var item in order.Items)
                {
                    var refund = new EffectTool("refund", EffectClass.Keyed) { Key = item.Id };
                    await context.Effect(refund, item, (key, _) => shop.RefundAsync(key, item.Cents));
                }
                return order.Cents;
            }
        );

        shop.Lines.ShouldBe(Output("effects"));
    }

    [Fact]
    public async Task A_declined_refund_becomes_a_voucher()
    {
        shop.Declines = true;

        await RunAsync(
            async (order, context, _) =>
            {
                try
                {
                    await context.Effect("refund", EffectClass.Keyed, order, (key, _) => shop.RefundAsync(key, order.Cents));
                }
                catch (EffectFailure)
                {
                    await context.Effect("voucher", EffectClass.Keyed, order, (key, _) => shop.VoucherAsync(key, order.Cents));
                }
                return order.Cents;
            }
        );

        shop.Lines.ShouldBe(Output("effects", 1));
    }

    [Fact]
    public async Task A_model_is_asked_once()
    {
        var answers = new Queue<string>(["""{"cents":1900}""", """{"cents":2500}"""]);
        using var model = new FakeModel(_ => new TextContent(answers.Dequeue()));
        var letter = "The cup arrived broken.";

        await RunAsync(
            async (order, context, token) =>
            {
                var prompt = "How many cents does the customer want back?";
                var claim = await context.Ask<Claim>(model, [new(ChatRole.System, prompt), new(ChatRole.User, letter)]);
                shop.Log($"agent: the model says {claim.Cents}");
                await context.SleepAsync(TimeSpan.FromDays(2), token);
                var cents = Math.Clamp(claim.Cents, 0, order.Cents);
                await context.Effect("refund", EffectClass.Keyed, new { order.Id, cents }, (key, _) => shop.RefundAsync(key, cents));
                return cents;
            }
        );

        shop.Lines.ShouldBe(Output("models"));
        answers.Count.ShouldBe(1);
    }

    [Fact]
    public async Task A_person_approves_a_refund()
    {
        await using var test = await StartAsync(
            async (order, context, token) =>
            {
                var question = new PersonQuestion<bool>($"Refund {order.Cents} cents?")
                {
                    Subject = order,
                    Default = (TimeSpan.FromDays(3), false),
                };
                if (!await context.AskPersonAsync("approve", question, token))
                    return 0;
                await context.Effect("refund", EffectClass.Keyed, order, (key, _) => shop.RefundAsync(key, order.Cents));
                return order.Cents;
            }
        );
        var run = await test.Runs.SubmitAsync(Contract, Returned);

        shop.Log($"question: {(await test.Runs.WaitForQuestionAsync(run, TimeSpan.FromMinutes(1)))!.Question}");
        shop.Log("answer: true");
        await test.AnswerAsync(run, "approve", true);
        await test.RunToEndAsync(run);

        (await test.RunToEndAsync(await test.Runs.SubmitAsync(Contract, Returned))).Value.ShouldBe(0);
        shop.Lines.ShouldBe(Output("people"));
    }

    [Fact]
    public async Task Child_runs_inspect_the_items()
    {
        Body body = async (order, context, token) =>
        {
            var amounts = await Task.WhenAll(order.Items.Select(item => context.CallAsync(item.Id, Inspector.Contract, item, token)));
            var cents = amounts.Sum();
            await context.Effect("refund", EffectClass.Keyed, new { order.Id, cents }, (key, _) => shop.RefundAsync(key, cents));
            return cents;
        };
        await using var test = await StartAsync(services =>
            services.AddSingleton(body).AddAgent<Scripted>(Contract).AddAgent<Inspector>(Inspector.Contract)
        );

        await test.RunToEndAsync(await test.Runs.SubmitAsync(Contract, Returned));

        shop.Lines.ShouldBe(Output("child-runs"), ignoreOrder: true);
    }

    [Fact]
    public async Task A_failed_run_is_undone_in_reverse_order()
    {
        shop.Declines = true;
        await using var test = await StartAsync(services => services.AddAgent<RefundAgent>(RefundAgent.Contract));
        var run = await test.Runs.SubmitAsync(Contract, Returned);

        await test.AnswerAsync(run, "approve", true);

        await Should.ThrowAsync<RunFailure>(test.RunToEndAsync(run));
        shop.Lines.ShouldBe(Output("undo"));
    }

    [Fact]
    public async Task A_waiting_run_goes_on_with_a_build_that_appends_a_call()
    {
        var build = FirstBuild;
        await using var test = await StartAsync((order, context, token) => build(order, context, token));
        var run = await test.Runs.SubmitAsync(Contract, Returned);
        await test.AdvanceAsync(TimeSpan.FromDays(1));

        shop.Log("(the new build is deployed, and a person approves)");
        build = async (order, context, token) =>
        {
            await context.Effect("voucher", EffectClass.Keyed, new { cents = 500 }, (key, _) => shop.VoucherAsync(key, 500));
            if (!await context.AskPersonAsync<bool>("approve", new("Refund it?"), token))
                return 0;
            await context.Effect("refund", EffectClass.Keyed, order, (key, _) => shop.RefundAsync(key, order.Cents));
            // The new build adds this call.
            await context.Effect("mail", EffectClass.Keyed, order, (key, _) => shop.MailAsync(key));
            return order.Cents;
        };
        await test.AnswerAsync(run, "approve", true);
        await test.RunToEndAsync(run);

        shop.Lines.ShouldBe(Output("deploying"));
    }

    [Fact]
    public async Task The_deployment_check_finds_a_changed_amount_and_a_new_definition_leaves_the_run_to_its_build()
    {
        await using var test = await CoordinationTestHost.StartAsync(c => c.Services.AddSingleton(FirstBuild).AddAgent<Scripted>(Contract));
        await test.Runs.SubmitAsync(Contract, Returned);
        await test.AdvanceAsync(TimeSpan.FromDays(1));
        var folder = await ExportAsync(test);
        Body changed = (_, context, _) => context.Effect("voucher", EffectClass.Keyed, new { cents = 700 }, (_, _) => Task.FromResult(0));

        var held = await DeploymentCheck.RunAsync(folder, services => services.AddSingleton(changed).AddAgent<Scripted>(Contract));
        var report = await DeploymentCheck.RunAsync(
            folder,
            services =>
            {
                services.AddCoordinationDefaults("0.7").AddSingleton(shop);
                services.AddAgent<RefundAgent>(RefundAgent.Contract);
            }
        );
        var renamed = await DeploymentCheck.RunAsync(
            folder,
            services =>
            {
                services.AddSingleton(shop);
                services.AddAgent<RefundAgent>(RefundAgent.Contract, agent => agent.Definition = "refund-2");
            }
        );
        Directory.Delete(folder, recursive: true);

        RunId().Replace($"{held}", "0199…").Split('\n')[1..4].ShouldBe(Output("deploying", 3));
        renamed.Steps.ShouldHaveSingleItem().Outcome.ShouldBe(StepOutcome.NeedsOldWorker);
        renamed.ThrowIfUnsafe(StepOutcome.NeedsOldWorker);
        Should.Throw<Exception>(() =>
        {
            report.ThrowIfUnsafe();
        });
    }

    [Fact]
    public async Task The_deployment_check_names_a_changed_loop_key()
    {
        await using var test = await CoordinationTestHost.StartAsync(c => Add(c.Services, "old"));
        await test.Runs.SubmitAsync(Contract, Returned);
        await test.AdvanceAsync(TimeSpan.FromDays(1));
        var folder = await ExportAsync(test);

        var report = await DeploymentCheck.RunAsync(folder, services => Add(services, "new"));
        Directory.Delete(folder, recursive: true);

        report.Summary.ShouldBe("1 step would call voucher with another key (and is held)");
        $"{report}".ShouldContain("call 1, voucher@1, has equal arguments and another key");

        void Add(IServiceCollection services, string key) => services.AddSingleton(BuildWithKey(key)).AddAgent<Scripted>(Contract);
    }

    [Fact]
    public async Task A_hold_names_a_changed_loop_key()
    {
        var build = BuildWithKey("old");
        await using var test = await StartAsync((order, context, token) => build(order, context, token));
        var run = await test.Runs.SubmitAsync(Contract, Returned);
        await test.AdvanceAsync(TimeSpan.FromDays(1));

        build = BuildWithKey("new");
        await test.AnswerAsync(run, "approve", true);
        await test.AdvanceAsync(TimeSpan.Zero);

        var held = (await test.Runs.WaitForQuestionAsync(run, TimeSpan.FromMinutes(1))).ShouldNotBeNull();
        held.Question.ShouldContain("requests it with equal arguments and another key, so continuing would make it a second time");
    }

    [Fact]
    public async Task A_repeated_loop_key_is_one_payment_and_a_conflict_names_it_as_the_cause()
    {
        Body body = async (order, context, _) =>
        {
            foreach (var cents in new[] { 600, 600, 700 })
            {
                var refund = new EffectTool("refund", EffectClass.Keyed) { Key = "cup" };
                await context.Effect(refund, new { cents }, (key, _) => shop.RefundAsync(key, cents));
            }
            return order.Cents;
        };

        (await Should.ThrowAsync<RunFailure>(RunAsync(body))).Message.ShouldContain("give each call a different key");
        shop.Lines.ShouldBe(["bank: refunds 600"]);
    }

    [Fact]
    public async Task A_declined_refund_leaves_the_stock_as_it_was()
    {
        var shop = new Shop { Declines = true };
        await using var test = await CoordinationTestHost.StartAsync(
            c => c.Services.AddSingleton(shop).AddAgent<RefundAgent>(RefundAgent.Contract),
            new() { Defaults = "0.7", SuspendAtEveryCall = true }
        );
        var order = new Order("A-1", 1900, [new Item("1", "cup", 1900)]);
        var run = await test.Runs.SubmitAsync(RefundAgent.Contract, order);

        await test.AdvanceAsync(TimeSpan.FromDays(2));
        Assert.Equal(["shop: restocks the cup"], shop.Lines);
        await test.AnswerAsync(run, "approve", true);

        await Assert.ThrowsAsync<RunFailure>(() => test.RunToEndAsync(run));
        Assert.Equal("shop: unstocks the cup", shop.Lines[^1]);
    }

    [Fact]
    public async Task The_test_host_reports_a_variable_that_a_replay_loses()
    {
        Body body = async (order, context, token) =>
        {
            var fee = 0;
            await context.Read("fee", new { order.Id }, async _ => (fee = await shop.FeeAsync()) > 0);
            await context.AskPersonAsync<bool>("approve", new("Refund it?"), token);
            var cents = order.Cents - fee;
            await context.Effect("refund", EffectClass.Keyed, new { cents }, (key, _) => shop.RefundAsync(key, cents));
            return cents;
        };

        var failure = await Should.ThrowAsync<InvalidOperationException>(async () =>
        {
            await using var test = await CoordinationTestHost.StartAsync(c => c.Services.AddSingleton(body).AddAgent<Scripted>(Contract));
            var run = await test.Runs.SubmitAsync(Contract, Returned);
            await test.AnswerAsync(run, "approve", true);
            await test.RunToEndAsync(run);
        });

        failure.Message.Split('\n')[1..4].ShouldBe(Output("testing"), failure.Message);
    }

    private Body FirstBuild =>
        async (order, context, token) =>
        {
            await context.Effect("voucher", EffectClass.Keyed, new { cents = 500 }, (key, _) => shop.VoucherAsync(key, 500));
            return await context.AskPersonAsync<bool>("approve", new("Refund it?"), token) ? order.Cents : 0;
        };

    private Body BuildWithKey(string loopKey) =>
        async (order, context, token) =>
        {
            var voucher = new EffectTool("voucher", EffectClass.Keyed) { Key = loopKey };
            await context.Effect(voucher, new { cents = 500 }, (key, _) => shop.VoucherAsync(key, 500));
            return await context.AskPersonAsync<bool>("approve", new("Refund it?"), token) ? order.Cents : 0;
        };

    private static async Task<string> ExportAsync(CoordinationTestHost test)
    {
        var folder = Directory.CreateTempSubdirectory("core-").FullName;
        var exporter = test.Services.GetRequiredService<StepReplays>().Exporter;
        await exporter.ExportUnfinishedAsync(folder, null, Monitor.Viewer.AtCommandLine("test"), CancellationToken.None);
        return folder;
    }

    private static string[] Output(string page, int index = 0) =>
        ManualBlock.Of($"docs/core/{page}.md").Where(block => block.Mark == "text").ElementAt(index).Text.TrimEnd().Split('\n');

    [GeneratedRegex("[0-9a-f-]{36}", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex RunId();

    private async Task RunAsync(Body body)
    {
        await using var test = await StartAsync(body);
        await test.RunToEndAsync(await test.Runs.SubmitAsync(Contract, Returned));
    }

    private Task<CoordinationTestHost> StartAsync(Body body) =>
        StartAsync(services => services.AddSingleton(body).AddAgent<Scripted>(Contract));

    // The host's own replays would add lines to the log that a worker does not print.
    private Task<CoordinationTestHost> StartAsync(Action<IServiceCollection> add) =>
        CoordinationTestHost.StartAsync(c => add(c.Services.AddSingleton(shop)), new() { Defaults = "0.7", ReplayEveryStep = false });

    public record Claim(int Cents);

    public static class OfAgents
    {
        public class RefundAgent(Shop shop) : IAgent<Order, int>
        {
            public static AgentContract<Order, int> Contract { get; } = new("refund");

            public async Task<int> ExecuteAsync(Order order, AgentContext context, CancellationToken token)
            {
                shop.Log("agent: starts");
                var fee = await context.Read("fee", new { order.Id }, _ => shop.FeeAsync());
                await context.SleepAsync(TimeSpan.FromDays(2), token);
                var cents = order.Cents - fee;
                await context.Effect("refund", EffectClass.Keyed, new { order.Id, cents }, (key, _) => shop.RefundAsync(key, cents));
                return cents;
            }
        }
    }

    public class Inspector(Shop shop) : IAgent<Item, int>
    {
        public static AgentContract<Item, int> Contract { get; } = new("inspector");

        public async Task<int> ExecuteAsync(Item item, AgentContext context, CancellationToken token)
        {
            var intact = await context.Read("inspect", item, _ => shop.InspectAsync(item));
            return intact ? item.Cents : 0;
        }
    }

    public class RefundAgent(Shop shop) : IAgent<Order, int>, IUndoingAgent
    {
        public static AgentContract<Order, int> Contract { get; } = new("refund");

        public async Task<int> ExecuteAsync(Order order, AgentContext context, CancellationToken token)
        {
            foreach (var item in order.Items)
            {
                var restock = new EffectTool("restock", EffectClass.Keyed) { Key = item.Id };
                await context.Effect(restock, item, (key, _) => shop.RestockAsync(key, item));
            }
            if (!await context.AskPersonAsync<bool>("approve", new("Refund it?"), token))
                throw new PermanentFailure("The refund was rejected.");
            await context.Effect("refund", EffectClass.Keyed, order, (key, _) => shop.RefundAsync(key, order.Cents));
            return order.Cents;
        }

        public void Undo(UndoList undo) =>
            undo.Add("restock", EffectClass.Keyed, (restocked, key, _) => shop.UnstockAsync(key, restocked.Arguments<Item>()));
    }

    private sealed class Scripted(Body body) : IAgent<Order, int>
    {
        public Task<int> ExecuteAsync(Order order, AgentContext context, CancellationToken token) => body(order, context, token);
    }
}

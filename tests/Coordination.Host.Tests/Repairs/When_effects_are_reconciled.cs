using System.Text;
using System.Text.Json.Nodes;
using Coordination.Host.CommandLine;
using Coordination.Host.Effects;

namespace Coordination.Host.Tests.Repairs;

[Trait("tier", "wide")]
public sealed class When_effects_on_a_file_are_reconciled(Shop.Embedded shop)
    : When_effects_are_reconciled(shop),
        IClassFixture<Shop.Embedded>;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_effects_on_servers_are_reconciled(Shop.OnServers shop)
    : When_effects_are_reconciled(shop),
        IClassFixture<Shop.OnServers>;

[Trait("req", "OPS-02")]
public abstract class When_effects_are_reconciled(Shop shop)
{
    private const string Header = "key,calls,verdict,result\n";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Two_commands_balance_200_payments_of_which_the_bank_has_booked_100()
    {
        var orders = Enumerable.Range(1, 200).Select(number => $"outage-{number:000}").ToList();
        foreach (var (index, order) in orders.Index())
            shop.Bank.Unanswered[order] = index % 2 == 0;
        var runs = await shop.OrderAsync("wirer", "outage", orders);
        await shop.AskingAsync(runs);
        shop.Bank.Unanswered.Clear();
        orders.Count(shop.Bank.Ledger.ContainsKey).ShouldBe(100);
        var file = shop.PathOf("doubts.csv");

        await shop.DoAsync($"effects export --find outage- --to {file}");
        // As a German spreadsheet saves it: sorted, with semicolons, in UTF-16.
        var (header, rows) = SavedSheet.Read(await File.ReadAllTextAsync(file, Cancel), file, ["key", "calls", "arguments.number"]);
        var lines = rows.Select(row =>
                (Key: row.Cells[0], Calls: row.Cells[1], Order: row.Cells[Array.IndexOf(header, "arguments.number")])
            )
            .OrderBy(row => row.Key, StringComparer.Ordinal)
            .Select(row =>
                $"{row.Order};{(shop.Bank.Ledger.ContainsKey(row.Order) ? $"Happened;{Receipt(row.Order)}" : "Did not happen;")};{row.Calls};{row.Key}"
            );
        await File.WriteAllTextAsync(file, string.Join("\r\n", lines.Prepend("Order;Verdict;Result;Calls;Key")), Encoding.Unicode, Cancel);
        var report = await shop.DoAsync($"effects reconcile {file} --note statement --yes");

        report.Out.ShouldContain("Of 200, 200 done");
        foreach (var (run, order) in runs.Zip(orders))
            (await shop.EndAsync(run)).Outputs["pay"].GetProperty("id").GetString().ShouldBe($"r-{order}");
        (await shop.TypeAsync($"effects reconcile {file} --yes")).Out.ShouldContain("Of 200, 0 done, 200 skipped");
        orders.Select(order => shop.Bank.Ledger[order]).ShouldAllBe(bookings => bookings == 1);
        (await shop.JsonAsync($"audit list --run {runs[0]}"))
            .EnumerateArray()
            .Select(entry => entry.GetProperty("kind").GetString())
            .ShouldBe([AuditKind.EffectResolve, AuditKind.PayloadRead], ignoreOrder: true);
    }

    [Fact]
    public async Task A_row_changes_nothing_if_it_matches_nothing_or_twice_or_lacks_its_result()
    {
        var (twice, incomplete, open, valid) = (
            await DoubtAsync("twice"),
            await DoubtAsync("incomplete"),
            await DoubtAsync("open"),
            await DoubtAsync("valid")
        );
        shop.Bank.Unanswered.Clear();
        var file = $"""
            {Header}{twice.Key},1,did-not-happen
            {twice.Key.ToLowerInvariant()},1,
            {valid.Key[..20]},1,did-not-happen
            {incomplete.Key},1,happened
            {open.Key},1,
            {valid.Key},1,did-not-happen
            """;

        var preview = await shop.TypeAsync("effects reconcile - --dry-run", file);
        (await shop.Runs.GetQuestionsAsync(valid.Run, Cancel)).ShouldHaveSingleItem();
        var applied = await shop.TypeAsync("effects reconcile - --yes", file);

        foreach (var typed in (Typed[])[preview, applied])
        {
            typed.ExitCode.ShouldBe(ExitCode.Failed);
            typed.Out.ShouldContain($"row 2: {twice.Key}\tskipped\tThe file has this key twice: also in row 3.");
            typed.Out.ShouldContain($"row 4: {valid.Key[..20]}\tskipped\tNo effect in doubt has this key.");
            typed.Out.ShouldContain($"row 5: wire@1 {incomplete.Key}\tskipped\tThe step needs the call's return value");
            typed.Error.ShouldContain("2 row(s) have no verdict");
        }
        preview.Out.ShouldContain("Of 4, 1 would be done and 3 skipped.");
        (await shop.EndAsync(valid.Run)).Status.ShouldBe("completed");
        foreach (var (run, _) in new[] { twice, incomplete, open })
            (await shop.Runs.GetQuestionsAsync(run, Cancel)).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task A_verdict_does_not_apply_to_a_call_that_was_made_while_the_command_asked()
    {
        var (run, key) = await DoubtAsync("overtaken");
        var file = shop.PathOf("overtaken.csv");
        await File.WriteAllTextAsync(file, $"{Header}{key},1,did-not-happen", Cancel);
        using var person = new SlowPerson();
        await using var output = new StringWriter();
        var terminal = new Terminal(person, output, TextWriter.Null) { IsInteractive = true };
        var command = Task.Run(
            () => CoordinationCommand.RunAsync(["effects", "reconcile", file, "--database", shop.Database], terminal, Cancel),
            Cancel
        );
        await person.Asked.Task.WaitAsync(Cancel);

        shop.Bank.Unanswered["overtaken"] = true;
        await shop.DoAsync($"effects resolve {run} {key} did-not-happen");
        await AskedAboutAsync(run, key, call: 2);
        shop.Bank.Unanswered.Clear();
        person.Confirm();

        (await command).ShouldBe(ExitCode.Failed);
        output.ToString().ShouldContain("Of 1, 1 would be done");
        (await shop.TypeAsync($"effects reconcile {file} --yes")).Out.ShouldContain("has been called since the export");
        shop.Bank.Ledger["overtaken"].ShouldBe(1);
        (await shop.Runs.GetQuestionsAsync(run, Cancel)).ShouldHaveSingleItem().QuestionId.ShouldBe($"effect:{key}:2");
    }

    [Fact]
    public async Task One_JSON_file_resolves_all_effects_of_a_step_and_those_of_an_ended_run()
    {
        string[] parts = ["split/1", "split/2", "split/3"];
        foreach (var part in parts)
            shop.Bank.Unanswered[part] = part != "split/2";
        var run = (await shop.OrderAsync("splitter", "split", "split"))[0];
        var ended = await DoubtAsync("split-ended");
        await shop.AskingAsync(run);
        await shop.DoAsync($"runs cancel {ended.Run}");
        await shop.EndAsync(ended.Run);
        shop.Bank.Unanswered.Clear();

        var export = JsonNode.Parse((await shop.DoAsync("effects export --find split --json")).Out)!.AsArray();
        foreach (var effect in export)
        {
            var order = (string)effect!["arguments"]!["number"]!;
            var isBooked = shop.Bank.Ledger.ContainsKey(order);
            effect["verdict"] = isBooked ? "happened" : "did-not-happen";
            effect["result"] = isBooked ? new JsonObject { ["id"] = $"r-{order}" } : null;
        }
        var preview = await shop.TypeAsync("effects reconcile - --dry-run", export.ToJsonString());
        var applied = await shop.TypeAsync("effects reconcile - --yes", export.ToJsonString());

        preview.Out.ShouldContain(
            "Of 4, 4 would be done",
            customMessage: preview.All + (await shop.DoAsync($"effects list --run {run}")).Out
        );
        applied.Out.ShouldContain("Of 4, 4 done", customMessage: applied.All);
        (await shop.EndAsync(run)).Outputs["pay"].GetProperty("id").GetString().ShouldBe("r-split/1 r-split/2 r-split/3");
        parts.Select(part => shop.Bank.Ledger[part]).ShouldBe([1, 1, 1]);
        (await shop.JsonAsync($"effects list --run {ended.Run}"))[0].GetProperty("status").GetString().ShouldBe("notdone");
    }

    [Fact]
    public async Task A_keyed_effect_is_repeated_without_a_check_and_stays_in_doubt_if_the_repeat_is_refused()
    {
        var (run, key) = await DoubtAsync("keyed", "charger", isBooked: true);
        shop.Bank.Blocked["keyed"] = true;

        await shop.DoAsync($"effects resolve {run} {key} repeat");
        await AskedAboutAsync(run, key, call: 2);
        shop.Bank.Blocked.Clear();
        (await shop.TypeAsync("effects reconcile - --yes", $"{Header}{key},2,repeat")).ExitCode.ShouldBe(ExitCode.Ok);

        (await shop.EndAsync(run)).Status.ShouldBe("completed");
        shop.Bank.Ledger["keyed"].ShouldBe(1);
    }

    [Theory, InlineData("wirer", "unkeyed"), InlineData("charger", "forgotten")]
    public async Task Neither_the_command_nor_the_worker_repeats_a_call_that_its_target_would_not_recognize(string agent, string order)
    {
        var (run, key) = await DoubtAsync(order, agent, isBooked: true);

        (await shop.TypeAsync($"effects resolve {run} {key} repeat")).Error.ShouldContain("takes no repeat");
        await shop.Runs.AnswerAsync(run, "pay", $"effect:{key}:1", new { verdict = "repeat" }, "ana", cancellationToken: Cancel);

        await Shop.UntilAsync(
            async () =>
                await shop.Runs.GetQuestionsAsync(run, Cancel) is [var asked] && asked.Question.Contains("a repeat could happen twice"),
            "the worker's refusal"
        );
        (await shop.JsonAsync($"effects list --run {run}"))[0].GetProperty("calls").GetInt32().ShouldBe(1);
    }

    [Fact]
    public async Task An_export_keeps_a_formula_as_text_and_replaces_no_file()
    {
        var (run, _) = await DoubtAsync("=1+1");
        var file = shop.PathOf("formula.csv");

        await shop.DoAsync($"effects export --run {run} --to {file}");
        var second = await shop.TypeAsync($"effects export --to {file}");

        var (header, rows) = SavedSheet.Read(await File.ReadAllTextAsync(file, Cancel), file, ["key"]);
        var row = header.Zip(rows.ShouldHaveSingleItem().Cells).ToDictionary();
        (row["arguments.number"], row["arguments.amount"], row["class"]).ShouldBe(("'=1+1", "-12.5", "irreversible"));
        JsonNode.Parse(row["arguments"])!["number"]!.GetValue<string>().ShouldBe("=1+1");
        second.Error.ShouldContain("Name another file");
    }

    private static string Receipt(string order) =>
        $$"""
            "{""id"":""r-{{order}}""}"
            """;

    private async Task<(Guid Run, string Key)> DoubtAsync(string order, string agent = "wirer", bool isBooked = false)
    {
        shop.Bank.Unanswered[order] = isBooked;
        var run = (await shop.OrderAsync(agent, "doubt", order))[0];
        await shop.AskingAsync(run);
        return (run, await shop.EffectKeyAsync(run));
    }

    private Task AskedAboutAsync(Guid run, string key, int call) =>
        Shop.UntilAsync(
            async () => await shop.Runs.GetQuestionsAsync(run, Cancel) is [var asked] && asked.QuestionId == $"effect:{key}:{call}",
            $"the question about call {call}"
        );

    /// <summary>Confirms a command's question only when the test says so.</summary>
    private sealed class SlowPerson : TextReader
    {
        private readonly TaskCompletionSource<string> answer = new();

        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Confirm() => answer.SetResult("y");

        public override string ReadLine()
        {
            Asked.SetResult();
            return answer.Task.WaitAsync(Cancel).GetAwaiter().GetResult();
        }
    }
}

namespace Coordination.EndToEnd.Tests.Analysis;

/// <summary>COORD016.</summary>
[Trait("tier", "ci")]
public sealed class A_changing_value_in_an_object
{
    [Theory]
    [InlineData(
        """var payout = new Payout(); await context.Effect("a", Keyed, null, (_, _) => bank.Pay(payout)); await context.Effect("b", Keyed, null, (_, _) => bank.Pay(payout.Id));"""
    )]
    [InlineData("""await context.Effect("e", Keyed, new Payout { Cents = 1 }, (_, _) => bank.Pay());""")]
    [InlineData("""var account = new { Id = Guid.NewGuid() }; await context.Effect("e", Keyed, null, (_, _) => bank.Pay(account));""")]
    [InlineData("""var id = Guid.NewGuid().ToString(); await context.Effect("e", Keyed, null, (_, _) => bank.Pay(id)); return id;""")]
    [InlineData(
        """var note = Note.Create(); await context.CallAsync<int>("c", "child", note);""",
        "class Note { Note() { At = DateTime.UtcNow; } public DateTime At { get; } public static Note Create() => new(); }"
    )]
    [InlineData(
        """var note = new Note(DateTime.UtcNow); await context.Effect("e", Keyed, null, (_, _) => bank.Pay(note)); return note.At;""",
        "record Note(DateTime At);"
    )]
    [InlineData("""await context.Effect("e", Keyed, new { id }, (_, _) => bank.Pay());""", "readonly Guid id = Guid.NewGuid();")]
    [InlineData(
        """var payout = new Payout(); await context.Transaction<Ledger>("t", null, async (l, _) => l.Payouts.Add(payout)); return payout.Id;"""
    )]
    public Task Is_reported_if_it_reaches_a_call(string code, string members = "") =>
        new AnalyzedAgent(code, members).ShouldReportAsync("COORD016", "has another value in each replay");

    [Theory]
    [InlineData(
        """var payout = new Payout { Id = context.NewId() }; await context.Effect("e", Keyed, payout, (_, _) => bank.Pay(payout));"""
    )]
    [InlineData(
        """var payout = await context.Read("r", null, async _ => new Payout()); await context.Effect("e", Keyed, payout, (_, _) => bank.Pay(payout));"""
    )]
    [InlineData(
        """var payout = new Payout { Cents = 1 }; await context.Effect("e", Keyed, payout.Cents, (_, _) => bank.Pay(payout.Cents));"""
    )]
    [InlineData(
        """var began = DateTime.UtcNow; await context.Effect("e", Keyed, null, async (_, _) => log.LogInformation("{At}", began)); return new { began };"""
    )]
    [InlineData("""await context.Effect("e", Keyed, null, (_, _) => bank.Pay(new Payout()));""")]
    public Task Is_accepted_if_no_call_can_disagree(string code) => new AnalyzedAgent(code).ShouldPassAsync();
}

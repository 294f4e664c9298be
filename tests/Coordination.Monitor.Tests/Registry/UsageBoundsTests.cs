namespace Coordination.Monitor.Tests.Registry;

[Trait("req", "REG-05")]
public sealed class UsageBoundsTests
{
    [Fact]
    public void A_full_day_keeps_its_rows_and_counts_new_tenants_together()
    {
        static UsageKey Of(int tenant) => new("agent", "triage", "triage", "", new($"tenant-{tenant}", "ticket", "ann", ""));
        var bounds = new UsageBounds(Enumerable.Range(0, UsageBounds.MaxRows).Select(Of));

        bounds.Admit(Of(7), isDeclared: true).ShouldBe(Of(7));
        bounds.Admit(Of(-1), isDeclared: true).ShouldBe(Of(-1) with { Subject = new("", "", "", "") });
    }
}

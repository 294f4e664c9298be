using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Coordination.EndToEnd.Tests.Typed;

public sealed class The_compiler
{
    internal static readonly CSharpCompilation Empty = CSharpCompilation.Create(
        "program",
        references: ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator)
            .Select(file => MetadataReference.CreateFromFile(file)),
        options: new(OutputKind.DynamicallyLinkedLibrary)
    );

    [Theory]
    [InlineData("""Receipt r = await context.CallAsync("p", Agents.Payer, payout, ct);""")]
    [InlineData("""Receipt r = (await runs.WaitAsync(await runs.SubmitAsync(Agents.Payer, new("c", 1)), TimeSpan.Zero)).Value;""")]
    [InlineData("""plan.AddStep("b", Agents.Ledger, () => new("c", pay.Output.Cents, pay.Output.Id));""")]
    [InlineData("""services.AddAgent<object>(null); services.AddAgent<object>(default, _ => { });""")]
    [InlineData(
        """await runs.SubmitAsync(null, new(), default); await runs.WaitAsync(default, default); await runs.WaitAsync(new(), new());"""
    )]
    [InlineData("""await context.CallAsync("p", plan, default); await context.CallAsync<Receipt>("p", null, null);""")]
    [InlineData("""Func<Guid, TimeSpan, CancellationToken, Task<RunInfo>> wait = runs.WaitAsync; var same = runs.WaitAsync;""")]
    public void Accepts_typed_calls_and_the_calls_of_earlier_releases(string statement) => ErrorsOf(statement).ShouldBeEmpty();

    [Theory]
    [InlineData("""await context.CallAsync("p", Agents.Payer, booking, ct);""", "CS0411")]
    [InlineData("""await runs.SubmitAsync(Agents.Payer, booking);""", "CS1503")]
    [InlineData("""plan.AddStep("p", Agents.Payer, booking);""", "CS1503")]
    [InlineData("""await context.CallAsync("p", Agents.Payer, new("c"), ct);""", "CS7036")]
    [InlineData("""Booking b = await context.CallAsync("p", Agents.Payer, payout, ct);""", "CS0029")]
    [InlineData("""Booking b = (await runs.WaitAsync(await runs.SubmitAsync(Agents.Payer, payout), TimeSpan.Zero)).Value;""", "CS0029")]
    [InlineData("""Booking b = (await context.CallAsync("p", plan, ct)).Output(pay);""", "CS0029")]
    [InlineData("""plan.AddStep("b", Agents.Ledger, () => new("c", 1, pay.Output.ID));""", "CS1061")]
    [InlineData("""plan.AddStep("b", Agents.Ledger, () => new("c", pay.Output.Id, "r"));""", "CS1503")]
    public void Refuses_a_wrong_input_output_or_wired_member(string statement, string error) => ErrorsOf(statement).ShouldContain(error);

    private static List<string> ErrorsOf(string statement) =>
        [
            .. Empty
                .AddSyntaxTrees(
                    CSharpSyntaxTree.ParseText(
                        $$"""
                        using System;
                        using System.Threading;
                        using System.Threading.Tasks;
                        using Coordination.EndToEnd.Tests.Typed;
                        using Coordination.Workers;
                        using Microsoft.Extensions.DependencyInjection;

                        class User(AgentContext context, RunClient runs, IServiceCollection services, PlanBuilder plan, StepHandle<Receipt> pay)
                        {
                            async Task RunAsync(Payout payout, Booking booking, CancellationToken ct) { {{statement}} }
                        }
                        """
                    )
                )
                .GetDiagnostics()
                .Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error)
                .Select(diagnostic => diagnostic.Id),
        ];
}

using System.Diagnostics.CodeAnalysis;
using Coordination.Analyzers;
using Coordination.EndToEnd.Tests.Typed;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Coordination.EndToEnd.Tests.Analysis;

/// <summary>Compiles statements as the body of an agent, and analyzes the program. The other types are in a second file.</summary>
/// <param name="Statements">The body of <c>ExecuteAsync</c>.</param>
/// <param name="Members">Further members of the agent.</param>
internal sealed record AnalyzedAgent(string Statements, string Members = "")
{
    private static readonly SyntaxTree Domain = CSharpSyntaxTree.ParseText(
        """
        global using System;
        global using System.Collections.Generic;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Coordination.Workers;
        global using Microsoft.Agents.AI;
        global using Microsoft.EntityFrameworkCore;
        global using Microsoft.Extensions.AI;
        global using Microsoft.Extensions.DependencyInjection;
        global using Microsoft.Extensions.Hosting;
        global using Microsoft.Extensions.Logging;
        global using Microsoft.SemanticKernel;
        global using Polly;
        global using static Coordination.Workers.EffectClass;

        record Order(string Id, List<Line> Lines) { public bool Paid { get; set; } public Coordination.EndToEnd.Tests.Analysis.Invoice Invoice { get; set; } }
        class Line { public int Cents { get; set; } public bool Shipped { get; set; } }
        class Account { public int Id { get; set; } public int Balance { get; set; } public Account Parent { get; set; } }
        class Payout { public Guid Id { get; set; } = Guid.NewGuid(); public int Cents { get; set; } }
        class Ledger : DbContext { public DbSet<Account> Accounts => Set<Account>(); public DbSet<Payout> Payouts { get; set; } }
        class Sanctioned : Exception;
        interface IBank { Task<int> Get(object what = null); Task Pay(object what = null); }
        class Checks { public async Task<bool> Screen(string id) { await Task.Yield(); return id == "x" ? throw new Sanctioned() : true; } }

        class Cart
        {
            private readonly List<int> prices = [];
            public int Total => prices.Sum();
            [KernelFunction] public string Add(int cents) { prices.Add(cents); return "added"; }
            [KernelFunction] public string Checkout() => $"charged {Total}";
        }
        """,
        path: "Domain.cs"
    );

    /// <summary>The program's statement that registers Coordination.</summary>
    public string Registration { get; init; } = """builder.AddCoordination(defaults: "0.7");""";

    /// <summary>The project's property <c>CoordinationDefaults</c>.</summary>
    public string? Property { get; init; }

    public static AnalyzerOptions OptionsWith(string? defaults) => new([], new Project(defaults));

    public async Task ShouldReportAsync(string rule, string text)
    {
        var reported = (await DiagnosticsAsync()).ShouldHaveSingleItem();

        reported.Id.ShouldBe(rule, reported.ToString());
        reported.Severity.ShouldBe(DiagnosticSeverity.Info);
        reported.GetMessage().ShouldContain(text);
    }

    public async Task ShouldPassAsync() => (await DiagnosticsAsync()).ShouldBeEmpty();

    /// <summary>The analyzer's diagnostics, and the compiler's errors.</summary>
    public async Task<List<Diagnostic>> DiagnosticsAsync()
    {
        var program = CSharpSyntaxTree.ParseText(
            $$"""
            class Clerk(IBank bank, Checks checks, Cart basket, Ledger db, IChatClient model, HttpClient http, ILogger log) : IAgent<Order, object>
            {
                public async Task<object> ExecuteAsync(Order order, AgentContext context, CancellationToken ct) { {{Statements}} return null; }
                {{Members}}
                static void Register(IHostApplicationBuilder builder) { {{Registration}} }
            }
            """,
            path: "Clerk.cs"
        );
        var all = await The_compiler
            .Empty.AddSyntaxTrees(Domain, program)
            .WithAnalyzers([new AgentAnalyzer()], OptionsWith(Property))
            .GetAllDiagnosticsAsync();
        return [.. all.Where(one => one.DefaultSeverity == DiagnosticSeverity.Error || !one.Id.StartsWith("CS", StringComparison.Ordinal))];
    }

    private sealed class Project(string? defaults) : AnalyzerConfigOptionsProvider
    {
        public override AnalyzerConfigOptions GlobalOptions { get; } = new Properties(defaults);

        public override AnalyzerConfigOptions GetOptions(SyntaxTree tree) => GlobalOptions;

        public override AnalyzerConfigOptions GetOptions(AdditionalText textFile) => GlobalOptions;
    }

    private sealed class Properties(string? defaults) : AnalyzerConfigOptions
    {
        public override bool TryGetValue(string key, [NotNullWhen(true)] out string? value) =>
            (value = key == "build_property.CoordinationDefaults" ? defaults : null) is not null;
    }
}

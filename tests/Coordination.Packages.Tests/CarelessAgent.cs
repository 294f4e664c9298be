namespace Coordination.Packages.Tests;

/// <summary>An agent that breaks the analyzer's first three rules, in two projects.</summary>
internal static class CarelessAgent
{
    /// <summary>The project that asks for strict analysis. It references the package of the workers only through another one.</summary>
    public const string Strict = "careless-strict";

    /// <summary>The project that fails on any warning, and has never heard of the analyzer.</summary>
    private const string Existing = "careless-existing";

    private const string Source = """
        using System;
        using System.Net.Http;
        using System.Threading;
        using System.Threading.Tasks;
        using Coordination.Workers;
        using Microsoft.Extensions.AI;

        [assembly: CLSCompliant(false)]

        namespace Letters;

        /// <summary>Writes a letter.</summary>
        public sealed class Writer(IChatClient model, HttpClient http) : IAgent<Uri, string>
        {
            /// <inheritdoc/>
            public async Task<string> ExecuteAsync(Uri input, AgentContext context, CancellationToken cancellationToken)
            {
                ArgumentNullException.ThrowIfNull(context);
                _ = await context.Read("day", DateTime.UtcNow, _ => Task.FromResult(1)).ConfigureAwait(true);
                _ = await http.PostAsync(input, null, cancellationToken).ConfigureAwait(true);
                return (await model.GetResponseAsync([], null, cancellationToken).ConfigureAwait(true)).Text;
            }
        }
        """;

    /// <summary>Returns the projects' names.</summary>
    public static string[] WriteProjects(Outside outside, string version)
    {
        Write(Strict, "Coordination.AgentFramework", "<CoordinationAnalysis>strict</CoordinationAnalysis>");
        Write(
            Existing,
            "Coordination.Workers",
            "<CoordinationAnalysis /><TreatWarningsAsErrors>true</TreatWarningsAsErrors><AnalysisMode>All</AnalysisMode>"
        );
        outside.Write($"{Existing}/.editorconfig", "[*.cs]\ndotnet_analyzer_diagnostic.severity = warning\n");
        return [Strict, Existing];

        void Write(string name, string package, string properties)
        {
            outside.Write($"{name}/Writer.cs", Source);
            outside.Write(
                $"{name}/{name}.csproj",
                $"""
                <Project Sdk="Microsoft.NET.Sdk">
                  <PropertyGroup><TargetFramework>net11.0</TargetFramework><NuGetAudit>false</NuGetAudit>{properties}</PropertyGroup>
                  <ItemGroup><PackageReference Include="{package}" Version="{version}" /></ItemGroup>
                </Project>
                """
            );
        }
    }
}

using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;
using System.Xml.Linq;

namespace Coordination.Monitor.Tests.OneCall;

/// <summary>Two imported types of one name and arity are ambiguous, so a new public type could stop a user's program from compiling.</summary>
public sealed class The_global_usings
{
    private static readonly string[] Common =
    [
        "MassTransit",
        "Microsoft.AspNetCore.Authentication",
        "Microsoft.AspNetCore.Authorization",
        "Microsoft.AspNetCore.Builder",
        "Microsoft.AspNetCore.Hosting",
        "Microsoft.AspNetCore.Http",
        "Microsoft.AspNetCore.Http.HttpResults",
        "Microsoft.AspNetCore.Identity",
        "Microsoft.AspNetCore.Mvc",
        "Microsoft.AspNetCore.Routing",
        "Microsoft.AspNetCore.SignalR",
        "Microsoft.EntityFrameworkCore",
        "Microsoft.Extensions.AI",
        "Microsoft.Extensions.Configuration",
        "Microsoft.Extensions.Logging",
        "Microsoft.Extensions.Options",
        "Npgsql",
        "System",
        "System.Collections.Generic",
        "System.ComponentModel",
        "System.ComponentModel.DataAnnotations",
        "System.Diagnostics",
        "System.IO",
        "System.Linq",
        "System.Net.Http",
        "System.Net.Http.Json",
        "System.Text.Json",
        "System.Text.Json.Serialization",
        "System.Threading",
        "System.Threading.Tasks",
    ];

    [Fact]
    public void Import_no_type_whose_name_another_common_namespace_has()
    {
        var ours = XDocument.Load(Props()).Descendants("Using").Select(item => item.Attribute("Include")!.Value).ToList();
        var assemblies = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator);
        var types = assemblies
            .SelectMany(PublicTypes)
            .Where(type => ours.Contains(type.Namespace) || Common.Contains(type.Namespace))
            .Distinct()
            .ToList();

        types.Select(type => type.Namespace).Distinct().ShouldBe([.. ours, .. Common], ignoreOrder: true);
        types
            .GroupBy(type => type.Name, type => type.Namespace)
            .Where(homes => homes.Skip(1).Any() && homes.Any(home => home.StartsWith("Coordination.", StringComparison.Ordinal)))
            .Select(homes => $"{homes.Key} is in {string.Join(" and ", homes)}")
            .ShouldBeEmpty();
    }

    private static string Props([CallerFilePath] string here = "") =>
        Path.GetFullPath("../../../../src/Coordination.Hosting/buildTransitive/Coordination.props", here);

    /// <summary>A generic type's name ends with its arity.</summary>
    private static List<(string Namespace, string Name)> PublicTypes(string assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly));
        var metadata = file.GetMetadataReader();
        return
        [
            .. metadata
                .TypeDefinitions.Select(metadata.GetTypeDefinition)
                .Where(type => (type.Attributes & TypeAttributes.VisibilityMask) == TypeAttributes.Public)
                .Select(type => (metadata.GetString(type.Namespace), metadata.GetString(type.Name))),
        ];
    }
}

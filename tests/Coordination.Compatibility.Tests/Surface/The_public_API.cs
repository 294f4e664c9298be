using System.Reflection;
using Coordination.Compatibility.Tests.Rooms;

namespace Coordination.Compatibility.Tests.Surface;

/// <summary>MassTransit 8 is not maintained, and each of its types in our API is one that we can never replace.</summary>
[Trait("kind", "compatibility")]
public sealed class The_public_API
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    /// <summary>The released types that expose MassTransit's, each with the number of its declarations that do. Never add to this list.</summary>
    private static readonly string[] ReleasedUses =
    [
        "BallotSaga: 1",
        "BallotStateMachine: 10",
        "CoordinationBuilder: 2",
        "CoordinationOutboxRegistration: 2",
        "CoordinationSagaRepository: 1",
        "EndpointPipeline: 1",
        "IEndpointContribution: 1",
        "RunSaga: 1",
        "RunStateMachine: 22",
    ];

    [Fact]
    public void Exposes_no_more_of_MassTransit_than_release_0_4_did() =>
        Source
            .Projects()
            .Where(project => Directory.Exists(Path.Combine(Source.Folder(), project, "PublicAPI")))
            .SelectMany(project => Assembly.Load(project).GetExportedTypes())
            .Select(type => (type.Name, Uses: Declarations(type).Count(types => types.Any(IsOfMassTransit))))
            .Where(type => type.Uses > 0)
            .Select(type => $"{type.Name}: {type.Uses}")
            .ShouldBe(ReleasedUses, ignoreOrder: true);

    /// <summary>Lists the types that are named by a type's own declaration, and by that of each member that another assembly can use.</summary>
    private static IEnumerable<IEnumerable<Type?>> Declarations(Type type) =>
        [
            [type.BaseType, .. type.GetInterfaces(), .. Constraints(type.GetGenericArguments())],
            .. type.GetFields(Declared)
                .Where(field => field.IsPublic || field.IsFamily || field.IsFamilyOrAssembly)
                .Select(field => new[] { field.FieldType }),
            .. type.GetMembers(Declared)
                .OfType<MethodBase>()
                .Where(method => method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly)
                .Select(Signature),
        ];

    private static IEnumerable<Type?> Signature(MethodBase method) =>
        [
            (method as MethodInfo)?.ReturnType,
            .. method.GetParameters().Select(parameter => parameter.ParameterType),
            .. Constraints(method.IsGenericMethod ? method.GetGenericArguments() : []),
        ];

    private static IEnumerable<Type> Constraints(Type[] parameters) =>
        parameters.SelectMany(parameter => parameter.GetGenericParameterConstraints());

    private static bool IsOfMassTransit(Type? type) =>
        type is not null
        && (
            type.Assembly.GetName().Name!.StartsWith("MassTransit", StringComparison.Ordinal)
            || IsOfMassTransit(type.GetElementType())
            || type.GenericTypeArguments.Any(IsOfMassTransit)
        );
}

using System.Reflection;
using System.Runtime.Loader;
using Coordination.Contracts;
using Coordination.Host.CommandLine;
using Coordination.Host.Exports;
using Coordination.Workers;

namespace Coordination.Host.Agents;

/// <summary>Loads an assembly that declares contracts, with the dependencies in its folder.</summary>
internal sealed class ContractAssembly : AssemblyLoadContext
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.Static;

    private ContractAssembly(string folder) =>
        Resolving += (context, name) =>
            Path.Combine(folder, $"{name.Name}.dll") is var file && File.Exists(file) ? context.LoadFromAssemblyPath(file) : null;

    /// <summary>Returns the contracts in its public static fields and properties. A null agent type matches all.</summary>
    public static List<ExportedContract> Read(string file, string? agentType)
    {
        if (!File.Exists(file))
            throw new CommandFailure(ExitCode.Usage, $"There is no file '{file}'.");
        try
        {
            var path = Path.GetFullPath(file);
            return
            [
                .. new ContractAssembly(Path.GetDirectoryName(path)!)
                    .LoadFromAssemblyPath(path)
                    .GetExportedTypes()
                    .Where(type => !type.ContainsGenericParameters)
                    .SelectMany(ContractsOf)
                    .Where(contract => agentType is null || contract.AgentType == agentType)
                    .DistinctBy(contract => (contract.Name, contract.GetType()))
                    .Select(Describe),
            ];
        }
        catch (Exception error) when (error is IOException or BadImageFormatException or TypeLoadException or TargetInvocationException)
        {
            var cause = error.GetBaseException().Message.Trim();
            throw new CommandFailure(ExitCode.Usage, $"The contracts of '{file}' cannot be read: {cause}", inner: error);
        }
    }

    /// <summary>The assembly gets the tool's own <see cref="AgentContract"/>, whichever release it was built with.</summary>
    protected override Assembly? Load(AssemblyName assemblyName) =>
        assemblyName.Name == typeof(AgentContract).Assembly.GetName().Name ? typeof(AgentContract).Assembly : null;

    private static IEnumerable<AgentContract> ContractsOf(Type type) =>
        type.GetFields(Declared)
            .Where(field => field.FieldType.IsAssignableTo(typeof(AgentContract)))
            .Select(field => field.GetValue(null))
            .Concat(
                type.GetProperties(Declared)
                    .Where(property => property.CanRead && property.PropertyType.IsAssignableTo(typeof(AgentContract)))
                    .Select(property => property.GetValue(null))
            )
            .OfType<AgentContract>();

    private static ExportedContract Describe(AgentContract contract) =>
        new(contract.Name, AnnouncedSchema.Of(contract.InputType, isInput: true), AnnouncedSchema.Of(contract.OutputType, isInput: false))
        {
            AgentType = contract.AgentType,
            Declaration = contract,
            TitledInput = AnnouncedSchema.Of(contract.InputType, isInput: true, hasTitles: true),
            TitledOutput = AnnouncedSchema.Of(contract.OutputType, isInput: false, hasTitles: true),
        };
}

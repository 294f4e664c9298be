using System.Reflection;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Semantic Kernel wraps a function without passing on <c>GetService</c>, which would hide its effect class and its need for approval.</summary>
internal static class KernelFunctions
{
    /// <summary>Like <c>GetService</c>, but also looks behind the kernel's wrappers.</summary>
    public static T? Find<T>(AITool tool)
        where T : class => tool.GetService<T>() ?? (Wrapped(tool) is { } inner ? Find<T>(inner) : null);

    private static AIFunction? Wrapped(AITool tool) =>
        tool.GetType().Namespace?.StartsWith("Microsoft.SemanticKernel", StringComparison.Ordinal) is true
            ? tool.GetType()
                .GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
                .Select(field => field.GetValue(tool))
                .OfType<AIFunction>()
                .FirstOrDefault()
            : null;
}

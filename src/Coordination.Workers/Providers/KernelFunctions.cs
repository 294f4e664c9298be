using System.Reflection;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// What the engine must know of Semantic Kernel. The kernel wraps a function without passing on <c>GetService</c>, which would hide its effect class and its
/// need for approval, and only its own loop runs its filters.
/// </summary>
internal static class KernelFunctions
{
    private const BindingFlags AnyMember = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Like <c>GetService</c>, but also looks behind the kernel's wrappers.</summary>
    public static T? Find<T>(AITool tool)
        where T : class => tool.GetService<T>() ?? (Wrapped(tool) is { } inner ? Find<T>(inner) : null);

    /// <summary>Whether the function requires an approval that function invocation cannot see.</summary>
    public static bool HidesApproval(AITool tool) =>
        tool.GetService<ApprovalRequiredAIFunction>() is null && Find<ApprovalRequiredAIFunction>(tool) is not null;

    /// <summary>Returns the kernel that a function or a request's options belong to, if any.</summary>
    public static object? KernelOf(object? part) => Member(part, "Kernel");

    /// <summary>Whether any other loop than the kernel's would call the request's functions without a filter, or against its settings.</summary>
    public static bool NeedsOwnLoop(ChatOptions? options) =>
        options?.Tools is [_, ..] tools
        && (
            Member(Member(Member(options, "ExecutionSettings"), "FunctionChoiceBehavior"), "AutoInvoke") is false
            || tools.Append<object>(options).Select(KernelOf).Any(HasFilters)
        );

    private static bool HasFilters(object? kernel) =>
        (Member(kernel, "FunctionInvocationFilters") is IEnumerable<object> plain && plain.Any())
        || (Member(kernel, "AutoFunctionInvocationFilters") is IEnumerable<object> automatic && automatic.Any());

    private static object? Member(object? part, string name) =>
        part is not null && IsOfKernel(part)
            ? part.GetType().GetProperty(name, AnyMember)?.GetValue(part) ?? part.GetType().GetField(name, AnyMember)?.GetValue(part)
            : null;

    private static bool IsOfKernel(object part) =>
        part.GetType().Assembly.FullName?.StartsWith("Microsoft.SemanticKernel", StringComparison.Ordinal) is true;

    private static AIFunction? Wrapped(AITool tool) =>
        IsOfKernel(tool)
            ? tool.GetType()
                .GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
                .Select(field => field.GetValue(tool))
                .OfType<AIFunction>()
                .FirstOrDefault()
            : null;
}

using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Calls the predicate of a <see cref="ToolApproval"/>. The binder and the JSON options are the function's, so both get the same values.</summary>
internal sealed class ApprovalPredicate
{
    /// <summary>For a function without a method, such as an MCP tool. Its target may read another casing or a missing member in any way.</summary>
    private static readonly JsonSerializerOptions Exact = new(AIJsonUtilities.DefaultOptions)
    {
        PropertyNameCaseInsensitive = false,
        AllowDuplicateProperties = false,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        RespectRequiredConstructorParameters = true,
    };

    private readonly AIFunction predicate;

    /// <summary>The predicate's parameters, each with that of the function's method if there is one.</summary>
    private readonly Dictionary<string, ParameterInfo?> parameters = new(StringComparer.Ordinal);

    /// <exception cref="ArgumentException">The predicate does not fit the function.</exception>
    public ApprovalPredicate(Delegate when, AIFunction function)
    {
        if (when.Method.ReturnType != typeof(bool) || !when.HasSingleTarget)
        {
            throw new ArgumentException($"The approval predicate of '{function.Name}' must be one method that returns bool.", nameof(when));
        }

        foreach (var own in when.Method.GetParameters())
        {
            var name = own.Name ?? "";
            if (!ToolArguments.IsOffered(function, name))
            {
                throw new ArgumentException(
                    $"The approval predicate of '{function.Name}' has the parameter '{name}', and the function has no such argument. Use the names of the function's parameters.",
                    nameof(when)
                );
            }

            if ((parameters[name] = ToolArguments.ParameterOf(function, name))?.ParameterType is { } type && type != own.ParameterType)
            {
                throw new ArgumentException(
                    $"The approval predicate of '{function.Name}' takes '{name}' as {own.ParameterType}, and the function as {type}. Use the function's type.",
                    nameof(when)
                );
            }
        }

        predicate = AIFunctionFactory.Create(
            when,
            new AIFunctionFactoryOptions
            {
                Name = "approval",
                SerializerOptions = parameters.ContainsValue(null) ? Exact : function.JsonSerializerOptions,
                ExcludeResultSchema = true,
                MarshalResult = static (result, _, _) => new(result),
            }
        );
    }

    public bool HasParameters => parameters.Count > 0;

    /// <summary>Adds the default values that the function takes for those arguments of the predicate which the call omits.</summary>
    public AIFunctionArguments WithDefaults(AIFunctionArguments arguments)
    {
        var whole = new AIFunctionArguments(arguments.ToDictionary(StringComparer.Ordinal));
        foreach (var (name, parameter) in parameters)
        {
            if (arguments.TryGetValue(name, out var value))
            {
                whole[name] = value;
            }
            else if (parameter is { HasDefaultValue: true })
            {
                whole[name] = parameter.DefaultValue;
            }
        }

        return whole;
    }

    /// <summary>Returns whether the call needs approval, and the predicate's exception if that is the reason.</summary>
    public async ValueTask<(bool IsNeeded, Exception? Error)> JudgeAsync(AIFunctionArguments arguments)
    {
        var whole = WithDefaults(arguments);
        if (parameters.Any(one => one.Value is null ? !IsUnambiguous(whole, one.Key) : !whole.ContainsKey(one.Key)))
        {
            return (true, null);
        }

        try
        {
            var own = parameters.Keys.ToDictionary(name => name, name => whole[name], StringComparer.Ordinal);
            return (await predicate.InvokeAsync(new AIFunctionArguments(own)) is not false, null);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return (true, error);
        }
    }

    private static bool IsUnambiguous(AIFunctionArguments arguments, string name) =>
        arguments.TryGetValue(name, out var value)
        && value is not (null or JsonElement { ValueKind: JsonValueKind.Null })
        && arguments.Keys.Count(key => key.Equals(name, StringComparison.OrdinalIgnoreCase)) == 1;
}

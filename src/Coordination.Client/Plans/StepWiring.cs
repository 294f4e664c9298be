using System.Linq.Expressions;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>Splits an expression that builds a step's input into the plan's <c>input</c> and <c>inputFrom</c>.</summary>
/// <param name="plan">The builder whose steps the expression may use.</param>
/// <param name="stepId">The step.</param>
/// <param name="onLoss">Is told of a known member that would not come back equal.</param>
internal sealed class StepWiring(object plan, string stepId, Action<CheckProblem> onLoss)
{
    public Dictionary<string, JsonElement> Input { get; } = new(StringComparer.Ordinal);

    /// <summary>The known members with their defaults written out.</summary>
    public Dictionary<string, JsonElement> WholeInput { get; } = new(StringComparer.Ordinal);

    /// <summary>The known members as <see cref="OmittedInput"/> needs them, including the properties that the expression leaves to their initializers.</summary>
    public Dictionary<string, JsonElement> FullInput { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, string> InputFrom { get; } = new(StringComparer.Ordinal);

    /// <exception cref="ArgumentException">A plan cannot express the expression.</exception>
    public static StepWiring Of(string stepId, LambdaExpression input, object plan, Action<CheckProblem> onLoss)
    {
        var wiring = new StepWiring(plan, stepId, onLoss);
        try
        {
            wiring.Split(input.Body, OutputPath.ContractOf(input.ReturnType));
            return wiring;
        }
        catch (NotSupportedException refusal)
        {
            throw new ArgumentException(
                $"The input of step '{stepId}' cannot be wired: {refusal.Message}. Compute the value in an agent, between two calls of context.CallAsync.",
                nameof(input),
                refusal
            );
        }
    }

    private void Split(Expression body, JsonTypeInfo type)
    {
        if (type is not { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } || body.Type != type.Type)
        {
            throw new NotSupportedException($"only the members of a plain record or class can be wired, and this is a {body.Type.Name}");
        }

        switch (body)
        {
            case NewExpression creation:
                Construct(creation, type);
                break;
            case MemberInitExpression initializer:
                Construct(initializer.NewExpression, type);
                foreach (var binding in initializer.Bindings)
                {
                    var member = type.Properties.FirstOrDefault(one => (one.AttributeProvider as MemberInfo)?.Name == binding.Member.Name);
                    if (binding is not MemberAssignment assignment || member is null || !IsRead(member))
                    {
                        throw new NotSupportedException($"{binding.Member.Name} is not a property that the agent reads from its input");
                    }

                    Fill(member, assignment.Expression);
                }

                break;
            default:
                // A plan cannot take a whole output as the input, but it can take each of its members.
                var whole = OutputPath.Of(body);
                foreach (var member in type.Properties.Where(one => one.Get is not null))
                {
                    Wire(member, whole.Member((MemberInfo)member.AttributeProvider!));
                }

                if (MemberAccess.OmittedFields(type).Any())
                {
                    throw new NotSupportedException($"{type.Type.Name} has public fields, which the output's JSON may lack");
                }

                break;
        }
    }

    private void Construct(NewExpression creation, JsonTypeInfo type)
    {
        if (creation.Arguments.Count > 0 && !Equals(creation.Constructor, type.ConstructorAttributeProvider))
        {
            throw new NotSupportedException($"the agent reads its {type.Type.Name} with another constructor");
        }

        var arguments = new object?[creation.Arguments.Count];
        foreach (var (position, argument) in creation.Arguments.Index())
        {
            arguments[position] = Fill(
                type.Properties.FirstOrDefault(one =>
                    one.AssociatedParameter is { IsMemberInitializer: false } known && known.Position == position
                ) ?? throw new NotSupportedException($"parameter {position + 1} of {type.Type.Name} has no property of the same name"),
                argument
            );
        }

        if (creation.Arguments.Count == 0 && type.Properties.Any(one => one.AssociatedParameter is { IsMemberInitializer: false }))
        {
            throw new NotSupportedException($"the agent reads its {type.Type.Name} with another constructor");
        }

        NoteInitialValues(creation, arguments, type);
    }

    /// <summary>The wired arguments are not known yet, so the initial values are known only if they cannot depend on them.</summary>
    private void NoteInitialValues(NewExpression creation, object?[] arguments, JsonTypeInfo type)
    {
        var wired = creation.Arguments.Index().Where(one => OutputPath.IsIn(one.Item)).Select(one => one.Index).ToList();
        var optional = type
            .Properties.Where(one => IsRead(one) && !one.IsRequired && one.AssociatedParameter is not { IsMemberInitializer: false })
            .ToList();
        if (
            optional.Count == 0
            || creation.Constructor is not { } constructor
            || (wired.Count > 0 && !ConstructorCode.OnlyStores(constructor, wired))
        )
        {
            return;
        }

        if (
            OmittedInput.WithAllMembers(constructor.Invoke(BindingFlags.DoNotWrapExceptions, null, arguments, null), type.Type)
            is not { } initial
        )
        {
            return;
        }

        foreach (var member in optional)
        {
            if (initial.TryGetProperty(member.Name, out var value))
            {
                FullInput.TryAdd(member.Name, value);
            }
        }
    }

    /// <summary>Returns the value; null if it is wired.</summary>
    private object? Fill(JsonPropertyInfo member, Expression source)
    {
        // An initializer replaces the constructor's argument.
        Input.Remove(member.Name);
        WholeInput.Remove(member.Name);
        FullInput.Remove(member.Name);
        InputFrom.Remove(member.Name);
        if (OutputPath.IsIn(source))
        {
            Wire(member, PathOf(member, source));
            return null;
        }

        var value = OutputPath.ValueOf(source);
        var converted = member.CustomConverter is { } converter
            ? JsonSerializer.SerializeToElement(value, member.PropertyType, With(converter))
            : (JsonElement?)null;
        WholeInput[member.Name] = converted ?? StoredValue.WriteInput(value, member.PropertyType, stepId, onLoss, member.Name);
        FullInput[member.Name] = converted ?? OmittedInput.WithAllMembers(value, member.PropertyType) ?? WholeInput[member.Name];
        if (!ContractInput.IsDeclaredDefault(member, value))
        {
            Input[member.Name] = converted ?? ContractInput.Of(value, member.PropertyType);
        }

        return value;
    }

    private void Wire(JsonPropertyInfo member, OutputPath path)
    {
        if (path.Step.Plan != plan)
        {
            throw new NotSupportedException($"step '{path.Step.Id}' belongs to another plan");
        }

        if (!path.Fits(member.PropertyType) || path.Converter != member.CustomConverter?.GetType())
        {
            throw new NotSupportedException($"'{member.Name}' is not read as the same JSON that '{path.Source}' is written as");
        }

        InputFrom[member.Name] = path.Source;
    }

    private static OutputPath PathOf(JsonPropertyInfo member, Expression source)
    {
        try
        {
            return OutputPath.Of(source);
        }
        catch (NotSupportedException refusal)
        {
            throw new NotSupportedException($"for '{member.Name}', {refusal.Message}", refusal);
        }
    }

    private static bool IsRead(JsonPropertyInfo member) => member.Set is not null || member.AssociatedParameter is not null;

    private static JsonSerializerOptions With(System.Text.Json.Serialization.JsonConverter converter)
    {
        var options = new JsonSerializerOptions(AgentJson.Options);
        options.Converters.Insert(0, converter);
        return options;
    }
}

using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>System.Text.Json writes a stack from its top, and pushes the items in that order. Hashes depend on what is written, so reading restores the order.</summary>
internal sealed class StackOrder : JsonConverterFactory
{
    /// <summary>Returns options for reading only.</summary>
    public static JsonSerializerOptions KeptBy(JsonSerializerOptions options, IJsonTypeInfoResolver resolver) =>
        new(options) { TypeInfoResolver = resolver.WithAddedModifier(ReverseAfterReading), Converters = { new StackOrder() } };

    public override bool CanConvert(Type typeToConvert) =>
        Is(typeToConvert, typeof(ImmutableStack<>)) || Is(typeToConvert, typeof(IImmutableStack<>));

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)
            Activator.CreateInstance(typeof(Immutable<,>).MakeGenericType(typeToConvert, typeToConvert.GenericTypeArguments[0]))!;

    private static bool Is(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;

    private static void ReverseAfterReading(JsonTypeInfo contract)
    {
        var type = contract.Kind == JsonTypeInfoKind.Enumerable ? contract.Type : null;
        while (type is not null && type != typeof(Stack) && !Is(type, typeof(Stack<>)) && !Is(type, typeof(ConcurrentStack<>)))
        {
            type = type.BaseType;
        }

        if (type is null)
        {
            return;
        }

        var (clear, push) = (
            MethodInvoker.Create(type.GetMethod(nameof(Stack.Clear))!),
            MethodInvoker.Create(type.GetMethod(nameof(Stack.Push))!)
        );
        Action<object> reverse = stack =>
        {
            var items = ((IEnumerable)stack).Cast<object?>().ToList();
            clear.Invoke(stack);
            items.ForEach(item => push.Invoke(stack, item));
        };
        contract.OnDeserialized = reverse + contract.OnDeserialized;
    }

    private sealed class Immutable<TStack, TItem> : JsonConverter<TStack>
        where TStack : class, IImmutableStack<TItem>
    {
        public override TStack? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            ImmutableStack.CreateRange(Enumerable.Reverse(JsonSerializer.Deserialize<List<TItem>>(ref reader, options)!)) as TStack;

        public override void Write(Utf8JsonWriter writer, TStack value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize<IEnumerable<TItem>>(writer, value, options);
    }
}

using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;

namespace Coordination.AgentFramework;

/// <summary>
/// Follows the fields of what an application has built. The framework does not list the agents of a workflow or of a function, so they are found by their
/// types. It names no private member, and executes no code.
/// </summary>
/// <param name="application">The assembly of the agent's builder.</param>
internal sealed class ObjectWalk(Assembly application)
{
    private const int MaxObjects = 100_000;
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConditionalWeakTable<Type, FieldInfo[]> FieldsByType = [];

    private readonly ConcurrentDictionary<Assembly, bool> isOwn = [];

    public static bool IsOfFramework(Type type) =>
        type.Assembly.FullName is { } name
        && (
            name.StartsWith("Microsoft.Agents.AI", StringComparison.Ordinal)
            || name.StartsWith("Microsoft.Extensions.AI", StringComparison.Ordinal)
        );

    public static bool IsCollection(Type type) =>
        type.IsArray
        || type.IsAssignableTo(typeof(ITuple))
        || type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) is true
        // The compiler writes these for collection expressions.
        || type.Name.StartsWith("<>z__", StringComparison.Ordinal);

    public static FieldInfo[] FieldsOf(Type type) =>
        FieldsByType.GetValue(
            type,
            static one =>
                [
                    .. one.GetFields(Declared).Where(field => !field.FieldType.IsPointer),
                    .. one.BaseType is { } parent ? FieldsOf(parent) : [],
                ]
        );

    /// <summary>Returns the roots and the objects that they hold, the nearest first.</summary>
    /// <param name="roots">Where to begin.</param>
    /// <param name="enters">Whether to look into an object. Delegates and collections are always entered.</param>
    /// <param name="skipped">The objects to leave out, with all that they hold.</param>
    public static IEnumerable<object> From(IEnumerable<object> roots, Func<object, bool> enters, IReadOnlySet<object>? skipped = null)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var open = new Queue<object?>(roots);
        while (seen.Count < MaxObjects && open.TryDequeue(out var next))
        {
            if (next is null or string || skipped?.Contains(next) is true || !seen.Add(next))
            {
                continue;
            }

            yield return next;
            if (next is Delegate || IsCollection(next.GetType()) || enters(next))
            {
                foreach (var part in PartsOf(next).Take(MaxObjects))
                {
                    open.Enqueue(part);
                }
            }
        }
    }

    /// <summary>Whether the application has written the type. Libraries are signed with other keys, and the engine watches a database context itself.</summary>
    public bool IsOfApplication(Type type) =>
        !type.IsAssignableTo(typeof(DbContext))
        && isOwn.GetOrAdd(
            type.Assembly,
            assembly =>
                assembly == application
                || (
                    assembly is { IsDynamic: false }
                    && assembly.GetName() is var name
                    && name.Name?.Split('.')[0] != nameof(Coordination)
                    && (
                        name.GetPublicKeyToken() is not [_, ..] token
                        || token.AsSpan().SequenceEqual(application.GetName().GetPublicKeyToken())
                    )
                )
        );

    private static IEnumerable<object?> PartsOf(object value) =>
        value switch
        {
            Delegate function => function.GetInvocationList().Select(one => one.Target),
            Array array => array.GetType().GetElementType()!.IsPrimitive ? [] : array.Cast<object?>(),
            _ => FieldsOf(value.GetType()).Where(field => !field.FieldType.IsPrimitive).Select(field => field.GetValue(value)),
        };
}

using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Workers;

/// <summary>Searches the objects that the application's code can reach from a value or a closure. It reads only fields, so it executes no code.</summary>
internal static class Reachable
{
    private const BindingFlags Fields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConditionalWeakTable<Type, FieldInfo[]> FieldsByType = [];

    /// <summary>Returns the nearest object that meets the condition; null if none of the nearest <paramref name="max"/> does.</summary>
    public static object? First(object? root, Func<object, bool> condition, int max)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var open = new Queue<object?>([root]);
        while (seen.Count < max && open.TryDequeue(out var next))
        {
            if (next is null or string || !seen.Add(next))
            {
                continue;
            }

            if (condition(next))
            {
                return next;
            }

            foreach (var part in PartsOf(next).Take(max))
            {
                open.Enqueue(part);
            }
        }

        return null;
    }

    private static IEnumerable<object?> PartsOf(object value) =>
        value switch
        {
            Delegate function => [function.Target],
            Array array => array.GetType().GetElementType()!.IsPrimitive ? [] : array.Cast<object?>(),
            DbContext => [],
            _ => FieldsByType.GetValue(value.GetType(), FieldsOf).Select(field => field.GetValue(value)),
        };

    private static FieldInfo[] FieldsOf(Type? type) =>
        type is null || !HoldsData(type)
            ? []
            :
            [
                .. type.GetFields(Fields).Where(field => field.FieldType is { IsPrimitive: false, IsPointer: false }),
                .. FieldsOf(type.BaseType),
            ];

    /// <summary>The services of the framework and of this library lead to every context, and so to every entity. This library's closures wrap the agent's.</summary>
    private static bool HoldsData(Type type) =>
        type.Assembly == typeof(Reachable).Assembly
            ? type.IsDefined(typeof(CompilerGeneratedAttribute))
            : type.Namespace?.Split('.') switch
            {
                ["System", "Collections" or "Linq", ..] => true,
                ["System"] => type.IsAssignableTo(typeof(IStructuralEquatable)),
                ["System" or "Microsoft" or "Autofac" or "MassTransit" or "Npgsql", ..] => false,
                _ => true,
            };
}

using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD017: a read with the name and the arguments of an earlier one, which gets that one's result under the defaults before 0.7.</summary>
internal sealed class EqualReads(Trace trace)
{
    private readonly Dictionary<Place, int> numbers = [];

    public static IEnumerable<Diagnostic> Check(Trace trace, ProgramDefaults defaults) =>
        defaults.AreBefore(7)
            ? new EqualReads(trace).Repeats().Select(read => Diagnostic.Create(Rules.EqualRead, read.Location, defaults.Hint))
            : [];

    private IEnumerable<Visit> Repeats()
    {
        var reads = trace
            .Calls.Where(call => call.OnContext() == "Read" && call.Argument(0)!.Referent.Member("Once").Values.Count == 0)
            .Select(read => (Read: read, Key: KeyOfRead(read, loop: null)))
            .ToList();
        return from one in reads
            where
                one.Key is not null
                && (
                    reads.Exists(earlier => earlier.Read.Time < one.Read.Time && earlier.Key == one.Key && Precedes(earlier.Read, one.Read))
                    || one.Read.Loops.Any(loop =>
                        loop.Function == one.Read.Function && KeyOfRead(one.Read, loop) is not null && !EndsLoop(one.Read, loop)
                    )
                )
            select one.Read;
    }

    /// <summary>A handler makes the read again only after it has failed.</summary>
    private static bool Precedes(Visit earlier, Visit later) =>
        earlier.Function == later.Function
        && !earlier.Excludes(later)
        && !later.Path.Any(one => one.Operation is ICatchClauseOperation && one.Parent!.Contains(earlier));

    /// <summary>Whether the loop ends once the read has succeeded, as a retry loop does.</summary>
    private static bool EndsLoop(Visit read, Visit loop) =>
        read
            .Path.TakeWhile(one => one != loop)
            .Reverse()
            .TakeWhile(one => one.Method is null)
            .Any(one =>
                (one.Operation is IBlockOperation block ? block.Operations.LastOrDefault() : one.Operation)
                    is { Kind: OperationKind.Return }
                        or IBranchOperation { BranchKind: BranchKind.Break }
            );

    private string? KeyOfRead(Visit read, Visit? loop) => Join("", [read.Argument(0)!, read.Argument(1)!], loop);

    /// <summary>A text that is equal for equal values; null if the value is unknown, or differs between the loop's iterations.</summary>
    private string? KeyOf(Visit value, Visit? loop)
    {
        if (value.Operation.ConstantValue is { HasValue: true, Value: var constant })
        {
            return $"'{constant}'";
        }

        if (value.Variable is not { } variable || value.IsElement())
        {
            return value.Operation switch
            {
                IInstanceReferenceOperation => $"this{NumberOf(value.Referent)}",
                ISimpleAssignmentOperation { Target: IMemberReferenceOperation target } => Join(
                    target.Member.Name,
                    [value.Children[1]],
                    loop
                ),
                IInvocationOperation => null,
                _ when value.Same is { } same => KeyOf(same, loop),
                IBinaryOperation binary => Join(binary.OperatorKind.ToString(), value.Children, loop),
                IObjectCreationOperation
                or IAnonymousObjectCreationOperation
                or IObjectOrCollectionInitializerOperation
                or ITupleOperation
                or IInterpolatedStringOperation
                or IInterpolatedStringContentOperation
                or IDefaultValueOperation => Join(value.Type?.Name, value.Children, loop),
                _ => null,
            };
        }

        var changes = trace.Changes.Where(change => change.Target == variable || change.Target.IsWithin(value.Referent)).ToList();
        if (
            loop is not null
            && changes.Exists(change => change.At.Loops.Contains(loop) && change.Target.Creator?.Loops.Contains(loop) != true)
        )
        {
            return null;
        }

        var version = changes.Count(change => change.At.Time < value.Time);
        if (version == 0 && value.Same is { } assigned && KeyOf(assigned, loop) is { } key)
        {
            return key;
        }

        return value.Operation switch
        {
            IPropertyReferenceOperation { Property.ContainingType: var owner } when owner.IsIn("System") => null,
            IMemberReferenceOperation member when value.Receiver is { } receiver => Join(
                $"{member.Member.Name}@{version}",
                [receiver],
                loop
            ),
            _ => loop is not null && variable.Creator?.Loops.Contains(loop) == true ? null : $"#{NumberOf(variable)}@{version}",
        };
    }

    private string? Join(string? name, IEnumerable<Visit> parts, Visit? loop)
    {
        var keys = parts.Select(part => KeyOf(part, loop)).ToList();
        return keys.Contains(null) ? null : $"{name}({string.Join(",", keys)})";
    }

    private int NumberOf(Place place) => numbers.TryGetValue(place, out var number) ? number : numbers[place] = numbers.Count;
}

using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD013: a function returns an entity that EF Core tracks. The agent gets a copy, whose changes are never saved.</summary>
internal static class TrackedEntities
{
    private const string DbContext = "Microsoft.EntityFrameworkCore.DbContext";
    private const string DbSet = "Microsoft.EntityFrameworkCore.DbSet";

    public static IEnumerable<Diagnostic> Check(Trace trace, SourceCode source) =>
        from function in trace.Calls
        where function.OnContext() is "Read" or "Effect"
        from result in function.Results
        let entity = EntitiesIn(result, function, [], source).FirstOrDefault()
        where entity is not null
        select Diagnostic.Create(Rules.TrackedEntity, result.Location, entity.Name);

    /// <param name="value">A value that the result is taken from.</param>
    /// <param name="function">The read or the effect.</param>
    /// <param name="path">The visits from the result to the value.</param>
    /// <param name="source">The compilation.</param>
    private static IEnumerable<ITypeSymbol> EntitiesIn(Visit value, Visit function, Visit[] path, SourceCode source)
    {
        if (path.Length > 50 || path.Contains(value))
        {
            return [];
        }

        path = [.. path, value];
        var name = value.Call?.TargetMethod.Name;
        if (value.Receiver is { } db && (value.Type.IsA(DbSet) || (db.Type.IsA(DbContext) && name is "Find" or "FindAsync")))
        {
            var entities = db.Type!.GetMembers()
                .OfType<IPropertySymbol>()
                .Select(set => set.Type)
                .Append(value.Type!)
                .Where(type => type.IsA(DbSet))
                .Concat(value.Call?.TargetMethod.TypeArguments ?? [])
                .Select(type => type.IsA(DbSet) ? type.ElementType()! : type)
                .ToList();
            // A context that the function has created ends with it.
            var isTracked =
                !function.Runs(db.Referent.Creator)
                && path.All(one => one.Type is null || IsWrapper(one) || entities.Exists(entity => Carries(one, entity)))
                && Tracks(path, source);
            return isTracked ? path.SelectMany(one => entities.Where(entity => Carries(one, entity))) : [];
        }

        IEnumerable<Visit> next = value switch
        {
            { IsFollowed: true, Operation: not IObjectCreationOperation } => value.Results,
            { Same: { } same } => [same],
            { Operation: IConditionalOperation } => value.Children.Skip(1),
            { Operation: ITupleOperation or ICollectionExpressionOperation or ISpreadOperation } => value.Children,
            { Operation: IObjectCreationOperation or IAnonymousObjectCreationOperation } => value
                .Referent.Members.SelectMany(member => member.Values)
                .Select(stored => stored.Source),
            _ when value.OnContext() is not null => [],
            _ when name is "AsNoTracking" or "AsNoTrackingWithIdentityResolution" || Constructs(value) => [],
            _ => value.Receiver is { } receiver ? [receiver] : [],
        };
        return next.SelectMany(one => EntitiesIn(one, function, path, source));
    }

    private static bool IsWrapper(Visit value) => value.Same is not null || value.Operation is IObjectCreationOperation or ISpreadOperation;

    private static bool Carries(Visit value, ITypeSymbol entity) =>
        value.Type.Mentions(type => SymbolEqualityComparer.Default.Equals(type, entity));

    /// <summary>Whether it is a projection to new objects, which nothing tracks.</summary>
    private static bool Constructs(Visit value) =>
        value.Call?.TargetMethod.Name == "Select"
        && value.Argument(1)?.Operation.Descendants().OfType<IReturnOperation>().FirstOrDefault()?.ReturnedValue?.Unconverted()
            is IObjectCreationOperation;

    /// <summary>A program can turn tracking off for all queries.</summary>
    private static bool Tracks(Visit[] query, SourceCode source) =>
        query.Any(one => one.Call?.TargetMethod.Name == "AsTracking")
        || !source.UsesOf("NoTracking").Any(use => use.Type?.Name == "QueryTrackingBehavior");
}

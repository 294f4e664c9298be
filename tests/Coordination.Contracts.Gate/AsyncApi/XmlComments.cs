using System.Reflection;
using System.Text.Json;
using System.Xml.Linq;

namespace Coordination.Contracts.Gate;

/// <summary>Renders the XML comments of the contracts as Markdown, with the names that appear on the wire.</summary>
internal sealed class XmlComments
{
    private static readonly Assembly Contracts = typeof(ContractCatalog).Assembly;

    private readonly Dictionary<string, XElement> members = XDocument
        .Load(Path.ChangeExtension(Contracts.Location, "xml"), LoadOptions.PreserveWhitespace)
        .Descendants("member")
        .ToDictionary(member => member.Attribute("name")!.Value, StringComparer.Ordinal);

    public string? Summary(Type type) => Text($"T:{type.FullName}", "summary", type);

    public string? Remarks(Type type) => Text($"T:{type.FullName}", "remarks", type);

    /// <summary>Returns the property's own summary, or that of an interface that declares it.</summary>
    public string? Summary(PropertyInfo property) =>
        property
            .DeclaringType!.GetInterfaces()
            .Prepend(property.DeclaringType)
            .Select(type => Text($"P:{type.FullName}.{property.Name}", "summary", type))
            .FirstOrDefault(text => text is not null);

    private string? Text(string id, string tag, Type owner) =>
        members.GetValueOrDefault(id)?.Element(tag) is { } element
            ? string.Join(' ', Render(element, owner).Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries))
            : null;

    private static string Render(XNode node, Type owner) =>
        node switch
        {
            XText text => text.Value,
            XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
            XElement see when see.Attribute("cref") is { } target => Reference(target.Value, owner),
            XElement see when see.Attribute("langword") is { } word => $"`{word.Value}`",
            XElement other => string.Concat(other.Nodes().Select(child => Render(child, owner))),
            _ => "",
        };

    private static string Reference(string cref, Type owner)
    {
        var path = cref[2..].Split('(')[0];
        if (cref[0] == 'T')
        {
            return Contracts.GetType(path) is { } type ? Reference(type) : $"`{path}`";
        }

        var dot = path.LastIndexOf('.');
        var (declaring, name) = (Contracts.GetType(path[..dot]), path[(dot + 1)..]);
        if (declaring?.GetField(name) is { IsLiteral: true } constant)
        {
            return FormattableString.Invariant($"`{constant.GetRawConstantValue()}`");
        }

        var member = JsonNamingPolicy.CamelCase.ConvertName(name);
        return declaring is null || declaring == owner ? $"`{member}`" : $"`{declaring.Name}.{member}`";
    }

    /// <summary>Replaces a message by its contract id, and a class of constants by its values.</summary>
    private static string Reference(Type type) =>
        type.GetProperty("All", BindingFlags.Public | BindingFlags.Static)?.GetValue(null) is IEnumerable<string> values
            ? string.Join(", ", values.Select(value => $"`{value}`"))
            : $"`{ContractCatalog.All.FirstOrDefault(contract => contract.Type == type)?.Id ?? type.Name}`";
}

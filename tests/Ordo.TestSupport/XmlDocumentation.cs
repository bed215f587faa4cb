using System.Reflection;
using System.Xml.Linq;

namespace Ordo.TestSupport;

/// <summary>The documentation comments that the compiler has written next to an assembly.</summary>
public sealed class XmlDocumentation(Assembly assembly)
{
    private readonly XDocument _document = XDocument.Load(Path.ChangeExtension(assembly.Location, ".xml"));

    /// <summary>Returns an element of a field's or property's comment as one line of Markdown.</summary>
    public string GetMarkdown(MemberInfo member, string elementName)
    {
        var id = $"{(member is FieldInfo ? 'F' : 'P')}:{member.DeclaringType!.FullName}.{member.Name}";
        var element = _document
            .Descendants("member")
            .SingleOrDefault(comment => (string?)comment.Attribute("name") == id)
            ?.Element(elementName);
        Assert.True(element is not null, $"The comment of {id} has no {elementName}.");

        var text = string.Concat(element.Nodes().Select(ToMarkdown));
        return string.Join(' ', text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));
    }

    private static string ToMarkdown(XNode node) =>
        node switch
        {
            XText text => GeneratedFile.Escape(text.Value),
            XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
            _ => throw new NotSupportedException($"A reference page cannot show {node}. Use text or <c>."),
        };
}

using System.Xml;
using System.Xml.Linq;

namespace Ordo.Classics.Primary;

/// <summary>
/// The part of XML-RPC that this system speaks (xmlrpc.com/spec): calls without parameters, and their answers.
/// </summary>
internal static class XmlRpc
{
    public const string ContentType = "text/xml";

    private static readonly XmlReaderSettings Settings = new() { Async = true };

    /// <summary>The name of the method that is called.</summary>
    /// <exception cref="XmlException">The text is no call.</exception>
    public static async Task<string> ReadCallAsync(Stream body, CancellationToken cancellation)
    {
        using var reader = XmlReader.Create(body, Settings);
        var call = await XDocument.LoadAsync(reader, LoadOptions.None, cancellation);
        return call.Root is { Name.LocalName: "methodCall" } root && root.Element("methodName") is { } method
            ? method.Value
            : throw new XmlException("the body is no methodCall with a methodName");
    }

    public static string Call(string method) =>
        Text(new XElement("methodCall", new XElement("methodName", method), new XElement("params")));

    public static string Answer(XElement value) =>
        Text(new XElement("methodResponse", new XElement("params", new XElement("param", Value(value)))));

    public static string Fault(string text) =>
        Text(
            new XElement(
                "methodResponse",
                new XElement("fault", Value(Struct([("faultCode", Int(1)), ("faultString", String(text))])))
            )
        );

    public static XElement Int(long number) => new("int", number);

    public static XElement String(string text) => new("string", text);

    public static XElement Array(params IEnumerable<XElement> values) =>
        new("array", new XElement("data", values.Select(Value)));

    public static XElement Struct(IEnumerable<(string Name, XElement Value)> members) =>
        new(
            "struct",
            members.Select(member => new XElement("member", new XElement("name", member.Name), Value(member.Value)))
        );

    /// <summary>The number of an answer; null for a fault and for everything else.</summary>
    public static long? ReadInt(string answer) =>
        XDocument.Parse(answer).Root?.Element("params")?.Element("param")?.Element("value")?.Element("int") is { } value
        && long.TryParse(value.Value, out var number)
            ? number
            : null;

    private static XElement Value(XElement content) => new("value", content);

    private static string Text(XElement root) => $"<?xml version='1.0'?>{root.ToString(SaveOptions.DisableFormatting)}";
}

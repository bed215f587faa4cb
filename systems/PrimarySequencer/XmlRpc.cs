using System.Collections;
using System.Globalization;
using System.Text;
using System.Xml;
using System.Xml.Linq;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>A method name with its parameters.</summary>
internal sealed record XmlRpcCall(string Method, IReadOnlyList<object?> Parameters);

/// <summary>An XML-RPC fault, which a method throws and a client receives.</summary>
internal sealed class XmlRpcFaultException(string message, long code = XmlRpcFaultException.DefaultFaultCode)
    : Exception(message)
{
    /// <summary>The fault code that Python's XML-RPC server uses for every error.</summary>
    public const int DefaultFaultCode = 1;

    public long Code { get; } = code;

    public static XmlRpcFaultException ForUnsupportedMethod(string method) =>
        new($"<class 'Exception'>:method \"{method}\" is not supported");
}

/// <summary>Reads and writes XML-RPC (https://xmlrpc.com/spec.md), with the extensions nil and i8.</summary>
/// <remarks>
/// A value is null, an integer, a string, a list, or a dictionary with string keys. Integers are read as
/// <see cref="long"/>. The scalar types that this system does not use are read as their text.
/// </remarks>
internal static class XmlRpc
{
    public const string ContentType = "text/xml";
    public const int MaxBodyBytes = 64 * 1024;

    private const int MaxXmlNestingDepth = 32;
    private const string Declaration = "<?xml version='1.0'?>";

    public static byte[] WriteCall(XmlRpcCall call) =>
        SerializeDocument(
            new XElement("methodCall", new XElement("methodName", call.Method), CreateParamsElement(call.Parameters))
        );

    public static byte[] WriteResponse(object? result)
    {
        // Nearly every response is an ID, which needs no escaping and therefore no XML writer.
        if (result is long id and >= 0 and <= int.MaxValue)
        {
            return Encoding.UTF8.GetBytes(
                $"{Declaration}<methodResponse><params><param><value><int>{id}</int></value></param></params>"
                    + $"</methodResponse>"
            );
        }

        return SerializeDocument(new XElement("methodResponse", CreateParamsElement([result])));
    }

    public static byte[] WriteFault(XmlRpcFaultException fault)
    {
        var members = new Dictionary<string, object?> { ["faultCode"] = fault.Code, ["faultString"] = fault.Message };
        return SerializeDocument(new XElement("methodResponse", new XElement("fault", CreateValueElement(members))));
    }

    /// <exception cref="XmlException">The body is not an XML-RPC call.</exception>
    public static XmlRpcCall ReadCall(byte[] body)
    {
        var call = ParseDocument(body, "methodCall");
        return new XmlRpcCall(GetRequiredChild(call, "methodName").Value, ReadParameters(call));
    }

    /// <exception cref="XmlException">The body is not an XML-RPC response.</exception>
    /// <exception cref="XmlRpcFaultException">The response is a fault.</exception>
    public static object? ReadResponse(byte[] body)
    {
        var response = ParseDocument(body, "methodResponse");
        if (response.Element("fault") is not { } fault)
        {
            return ReadParameters(response).FirstOrDefault();
        }

        var members = ReadValue(GetRequiredChild(fault, "value")) as Dictionary<string, object?> ?? [];
        throw new XmlRpcFaultException(
            $"{members.GetValueOrDefault("faultString")}",
            members.GetValueOrDefault("faultCode") as long? ?? XmlRpcFaultException.DefaultFaultCode
        );
    }

    private static byte[] SerializeDocument(XElement root) =>
        Encoding.UTF8.GetBytes(Declaration + root.ToString(SaveOptions.DisableFormatting));

    private static XElement CreateParamsElement(IEnumerable<object?> parameters) =>
        new("params", parameters.Select(parameter => new XElement("param", CreateValueElement(parameter))));

    private static XElement CreateValueElement(object? value) =>
        new(
            "value",
            value switch
            {
                null => new XElement("nil"),
                int or long and >= int.MinValue and <= int.MaxValue => new XElement("int", value),
                long => new XElement("i8", value),
                string => new XElement("string", value),
                Dictionary<string, object?> members => new XElement(
                    "struct",
                    members.Select(CreateStructMemberElement)
                ),
                IEnumerable items => new XElement(
                    "array",
                    new XElement("data", items.Cast<object?>().Select(CreateValueElement))
                ),
                _ => throw new ArgumentException($"XML-RPC has no type for {value.GetType()}.", nameof(value)),
            }
        );

    private static XElement CreateStructMemberElement(KeyValuePair<string, object?> member) =>
        new("member", new XElement("name", member.Key), CreateValueElement(member.Value));

    private static XElement ParseDocument(byte[] body, string rootName)
    {
        // The depth is checked first, because building a deep tree takes quadratic time. The reader rejects DTDs.
        using (var scanner = XmlReader.Create(new MemoryStream(body)))
        {
            while (scanner.Read())
            {
                if (scanner.Depth > MaxXmlNestingDepth)
                {
                    throw new XmlException($"XML elements are nested more than {MaxXmlNestingDepth} levels deep.");
                }
            }
        }

        using var reader = XmlReader.Create(new MemoryStream(body));
        var root = XElement.Load(reader);
        return root.Name == rootName ? root : throw new XmlException($"The root element must be {rootName}.");
    }

    private static List<object?> ReadParameters(XElement parent) =>
        [
            .. parent
                .Elements("params")
                .Elements("param")
                .Select(parameter => ReadValue(GetRequiredChild(parameter, "value"))),
        ];

    private static object? ReadValue(XElement value)
    {
        if (value.Elements().FirstOrDefault() is not { } typed)
        {
            return value.Value;
        }

        return typed.Name.LocalName switch
        {
            "nil" => null,
            "int" or "i4" or "i8" => ReadInteger(typed.Value),
            "array" => GetRequiredChild(typed, "data").Elements("value").Select(ReadValue).ToList(),
            "struct" => ReadStruct(typed),
            _ => typed.Value,
        };
    }

    private static long ReadInteger(string text) =>
        long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new XmlException("An XML-RPC integer element does not contain a valid 64-bit integer.");

    private static Dictionary<string, object?> ReadStruct(XElement element)
    {
        Dictionary<string, object?> members = [];
        foreach (var member in element.Elements("member"))
        {
            members[GetRequiredChild(member, "name").Value] = ReadValue(GetRequiredChild(member, "value"));
        }

        return members;
    }

    private static XElement GetRequiredChild(XElement parent, string name) =>
        parent.Element(name) ?? throw new XmlException($"The element {parent.Name.LocalName} must contain {name}.");
}

using System.Xml;
using Ordo.Systems.PrimarySequencer;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Reads an XML-RPC body as the servers and clients of Primary do.</summary>
internal sealed class XmlRpcTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        [
            XmlRpc.WriteCall(new XmlRpcCall("get_id", [1, "a"])),
            XmlRpc.WriteResponse(new object?[] { null, "a&b", long.MaxValue }),
            XmlRpc.WriteFault(new XmlRpcFaultException("reason")),
            .. FuzzInput.FromTexts(
                "<?xml version='1.0' encoding='utf-8'?><methodResponse>&#65;<![CDATA[a]]></methodResponse>"
            ),
        ];

    protected override bool Execute(byte[] input)
    {
        XmlRpcCall call;
        try
        {
            call = XmlRpc.ReadCall(input);
        }
        catch (XmlException)
        {
            return TryReadResponse(input);
        }

        var fault = XmlRpcFaultException.ForUnsupportedMethod(call.Method);
        Check(TryReadResponse(XmlRpc.WriteFault(fault)), "The fault is malformed.");
        return true;
    }

    private static bool TryReadResponse(byte[] body)
    {
        try
        {
            XmlRpc.ReadResponse(body);
            return true;
        }
        catch (Exception failure) when (failure is XmlException or XmlRpcFaultException)
        {
            return failure is XmlRpcFaultException;
        }
    }
}

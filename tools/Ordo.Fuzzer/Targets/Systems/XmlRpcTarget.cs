using System.Text;
using System.Xml;
using Ordo.Classics.Core.Primary;
using Ordo.Classics.Primary;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Reads an XML-RPC body as the servers and clients of Primary do.</summary>
/// <remarks>
/// Few mutations leave XML well-formed. An input that does not start with '&lt;' is therefore a method name and its
/// parameters, separated by commas.
/// </remarks>
internal sealed class XmlRpcTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        [
            XmlRpc.WriteCall(CreateCodec(OrderingProtocol.Primary, server: 2).Encode([new Prepare(1), new Prepare(2)])),
            XmlRpc.WriteResponse(new object?[] { null, "a&b", long.MaxValue }),
            XmlRpc.WriteFault(new XmlRpcFaultException("reason")),
            .. FuzzInput.FromTexts(
                "<?xml version='1.0' encoding='utf-8'?><methodResponse>&#65;<![CDATA[a]]></methodResponse>",
                "update_id,1,2",
                "insert_into_queue,2",
                "ordo.insert_into_queue,2,3,1,1",
                "ordo.update_id,2,3,1,5,2,1,7,8",
                "ordo.update_ack,2,3,1,1,1",
                "ordo.promise,2,3,1,1",
                "ordo.probe,2,3,1",
                "ordo.status,2,3,1,1,1,1,1",
                "ordo.join,2,3,1,1,1",
                "ordo.multicast,2,3,1,1,1,1,1",
                "ordo.multicast_ack,2,3,1,1,1,1,1,1"
            ),
        ];

    protected override bool Execute(byte[] input)
    {
        XmlRpcCall call;
        try
        {
            var fields = Encoding.UTF8.GetString(input).Split(',');
            call = input is [(byte)'<', ..]
                ? XmlRpc.ReadCall(input)
                : new XmlRpcCall(XmlConvert.VerifyXmlChars(fields[0]), fields[1..]);
        }
        catch (XmlException)
        {
            return TryReadResponse(input);
        }

        return Enum.GetValues<OrderingProtocol>().Any(protocol => TryDecode(call, protocol));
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

    private static bool TryDecode(XmlRpcCall call, OrderingProtocol protocol)
    {
        var receiver = CreateCodec(protocol, server: 1);
        (IReadOnlyList<(int Sender, Message Message)> Messages, object? Result) decoded;
        try
        {
            decoded = receiver.Decode(call);
        }
        catch (XmlRpcFaultException fault)
        {
            Check(TryReadResponse(XmlRpc.WriteFault(fault)), "The fault is malformed.");
            return false;
        }

        Check(TryReadResponse(XmlRpc.WriteResponse(decoded.Result)), "The response is malformed.");
        foreach (var (server, message) in decoded.Messages)
        {
            if (message is not (LegacyUpdateIdMessage or LegacyInsertIntoQueueMessage))
            {
                var sender = CreateCodec(protocol, server);
                var encoded = XmlRpc.WriteCall(sender.Encode([message]));
                var copy = receiver.Decode(XmlRpc.ReadCall(encoded)).Messages.Single().Message;
                Check(
                    XmlRpc.WriteCall(sender.Encode([copy])).SequenceEqual(encoded),
                    "The message changed in a round trip."
                );
            }
        }

        return true;
    }

    private static XmlRpcPeerMessageCodec CreateCodec(OrderingProtocol protocol, int server) =>
        new(protocol, new IdServerNodeSettings(server, ServerCount: 3, TimeSpan.FromSeconds(1), Incarnation: 1));
}

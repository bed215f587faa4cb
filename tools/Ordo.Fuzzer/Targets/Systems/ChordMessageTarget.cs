using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Transport;
using Wire = Ordo.Systems.Labs.Chord.V1;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Checks that every message between Chord nodes that can be decoded has a stable encoding.</summary>
internal sealed class ChordMessageTarget : FuzzTarget
{
    /// <summary>Creates one message of each kind in the protobuf schema.</summary>
    public override IEnumerable<byte[]> CreateSeeds()
    {
        foreach (var kind in Wire.Envelope.Descriptor.Oneofs.Single().Fields)
        {
            var envelope = new Wire.Envelope();
            Fill(envelope, kind);
            yield return envelope.ToByteArray();
        }
    }

    protected override bool Execute(byte[] input) => CheckStableEncoding(input, Decode, Encode);

    private static RingMessage? Decode(byte[] bytes)
    {
        try
        {
            return RingMessageCodec.Decode(Wire.Envelope.Parser.ParseFrom(bytes));
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static byte[] Encode(RingMessage message)
    {
        var node = new NodeRef(default, "a:1");
        return RingMessageCodec.Encode(new Envelope(node, node, message)).ToByteArray();
    }

    private static IMessage CreateMessage(MessageDescriptor type)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (var field in type.Fields.InDeclarationOrder().Where(field => field.ContainingOneof is null))
        {
            Fill(message, field);
        }

        return message;
    }

    private static void Fill(IMessage message, FieldDescriptor field)
    {
        var value = field.FieldType switch
        {
            FieldType.Message => CreateMessage(field.MessageType),
            FieldType.Bytes => RingMessageCodec.ToWire(default(RingId)),
            FieldType.String => "a:1",
            FieldType.Bool => true,
            FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, 1),
            FieldType.UInt64 or FieldType.Fixed64 => 1UL,
            FieldType.Int64 => 1L,
            _ => 1,
        };
        if (field.IsRepeated)
        {
            ((IList)field.Accessor.GetValue(message)).Add(value);
        }
        else
        {
            field.Accessor.SetValue(message, value);
        }
    }
}

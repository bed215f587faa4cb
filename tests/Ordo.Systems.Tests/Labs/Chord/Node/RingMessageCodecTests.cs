using Google.Protobuf;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Transport;
using Wire = Ordo.Systems.Labs.Chord.V1;

namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>Tests the encoding and decoding of messages, including malformed input.</summary>
public sealed class RingMessageCodecTests(ITestOutputHelper output)
{
    /// <summary>
    /// The maximum bytes allocated to encode and decode one operation at its third hop around the ring. The limit
    /// allows for the message objects, the protobuf objects and six IDs.
    /// </summary>
    private const long MaxAllocatedBytesPerOperation = 2_000;

    [Fact]
    public void Every_message_type_round_trips()
    {
        var seed = TestSeed.Get();
        foreach (var currentSeed in new[] { 1, seed })
        {
            var generator = new RandomMessageGenerator(new Random(currentSeed));
            for (var i = 0; i < 40; i++)
            {
                foreach (var messageType in RandomMessageGenerator.MessageTypes)
                {
                    var sent = generator.CreateEnvelope(generator.CreateMessage(messageType));
                    var wire = Wire.Envelope.Parser.ParseFrom(RingMessageCodec.Encode(sent).ToByteArray());
                    Assert.True(RingMessageCodec.TryReadId(wire.To, out var to));
                    Assert.Equal((sent.From, sent.To.Id), (RingMessageCodec.ToNodeRef(wire.From), to));
                    Assert.Equal(
                        RandomMessageGenerator.FormatMessage(sent.Message),
                        RandomMessageGenerator.FormatMessage(RingMessageCodec.Decode(wire))
                    );
                }
            }
        }

        Assert.NotEmpty(RandomMessageGenerator.MessageTypes);
    }

    [Fact]
    public void Decoding_corrupt_bytes_never_throws()
    {
        var seed = TestSeed.Get();
        foreach (var currentSeed in new[] { 1, seed })
        {
            var random = new Random(currentSeed);
            var generator = new RandomMessageGenerator(random);
            var rejectedCount = 0;
            for (var i = 0; i < 5_000; i++)
            {
                var bytes = RingMessageCodec
                    .Encode(
                        generator.CreateEnvelope(
                            generator.CreateMessage(random.GetItems([.. RandomMessageGenerator.MessageTypes], 1)[0])
                        )
                    )
                    .ToByteArray();
                rejectedCount += TryDecode(MutateBytesRandomly(bytes[..Math.Min(bytes.Length, 4_096)], random)) is null
                    ? 1
                    : 0;
            }

            Assert.InRange(rejectedCount, 1, 5_000);
        }
    }

    [Fact]
    public void Rejects_invalid_envelopes()
    {
        var id = RingMessageCodec.ToWire(RingId.Zero);
        var node = new Wire.NodeRef { Id = id, Address = "127.0.0.1:1" };
        Wire.Envelope[] invalidEnvelopes =
        [
            new(),
            new() { LookupStepRequest = new Wire.LookupStepRequest() },
            new() { LookupStepRequest = new Wire.LookupStepRequest { Target = ByteString.CopyFrom(new byte[19]) } },
            new() { LookupStepRequest = new Wire.LookupStepRequest { Target = ByteString.CopyFrom(new byte[21]) } },
            new() { NotifyResponse = new Wire.NotifyResponse { Predecessor = new Wire.NodeRef { Id = id } } },
            new()
            {
                NotifyResponse = new Wire.NotifyResponse
                {
                    Predecessor = new Wire.NodeRef { Id = id, Address = new string('x', 300) },
                },
            },
            new()
            {
                NeighborsResponse = new Wire.NeighborsResponse
                {
                    RangeStart = id,
                    ConfirmedStart = id,
                    Successors = { node, new Wire.NodeRef() },
                },
            },
            new() { FetchRequest = new Wire.FetchRequest { Names = { new Wire.EntryName() } } },
            new()
            {
                FetchRequest = new Wire.FetchRequest
                {
                    Names = { Enumerable.Repeat(new Wire.EntryName { KeyId = id }, 100_000) },
                },
            },
            new() { StoreRequest = new Wire.StoreRequest { Entries = { new Wire.Entry() } } },
            new()
            {
                CompareRequest = new Wire.CompareRequest
                {
                    From = id,
                    To = id,
                    Digests = { Enumerable.Repeat(new Wire.Digest(), 100_000) },
                },
            },
            new()
            {
                Operation = new Wire.Operation { Origin = node, KeyId = id },
            },
            new()
            {
                Operation = new Wire.Operation
                {
                    Origin = node,
                    KeyId = id,
                    Kind = (Wire.OperationKind)(-7),
                },
            },
            new()
            {
                Operation = new Wire.Operation
                {
                    Origin = node,
                    KeyId = id,
                    Kind = (Wire.OperationKind)99,
                },
            },
            new()
            {
                Operation = new Wire.Operation { KeyId = id, Kind = Wire.OperationKind.Find },
            },
            new() { Outcome = new Wire.Outcome { Kind = (Wire.OutcomeKind)(-1) } },
            new() { Outcome = new Wire.Outcome { Kind = Wire.OutcomeKind.Success } },
        ];
        Assert.All(invalidEnvelopes, envelope => Assert.Null(RingMessageCodec.Decode(envelope)));
    }

    [Fact]
    public void Encoding_and_decoding_an_operation_stays_within_the_allocation_limit()
    {
        var random = new Random(1);
        var generator = new RandomMessageGenerator(random);
        NodeRef[] path =
        [
            generator.CreateEnvelope(new SuccessorChangedMessage()).From,
            generator.CreateEnvelope(new SuccessorChangedMessage()).From,
        ];
        var sent = generator.CreateEnvelope(
            new Operation(
                path[0],
                7,
                OperationKind.Find,
                "a key of this length",
                path[1].Id,
                null,
                1,
                path,
                IsAddressedToOwner: false,
                IsRetry: false
            )
        );
        long allocated = 0;
        for (var round = 0; round < 2; round++)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var i = 0; i < 1_000; i++)
            {
                RingMessageCodec.Decode(RingMessageCodec.Encode(sent));
            }

            allocated = (GC.GetAllocatedBytesForCurrentThread() - before) / 1_000;
        }

        output.WriteLine($"{allocated} bytes");
        Assert.InRange(allocated, 1, MaxAllocatedBytesPerOperation);
    }

    private static RingMessage? TryDecode(byte[] bytes)
    {
        try
        {
            var envelope = Wire.Envelope.Parser.ParseFrom(bytes);
            return RingMessageCodec.ToNodeRef(envelope.From) is null || !RingMessageCodec.TryReadId(envelope.To, out _)
                ? null
                : RingMessageCodec.Decode(envelope);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static byte[] MutateBytesRandomly(byte[] bytes, Random random)
    {
        for (var mutations = random.Next(1, 4); mutations > 0; mutations--)
        {
            var offset = random.Next(bytes.Length);
            switch (random.Next(4))
            {
                case 0:
                    bytes[offset] ^= (byte)(1 << random.Next(8));
                    break;
                case 1:
                    bytes = [.. bytes[..offset], (byte)random.Next(256), .. bytes[offset..]];
                    break;
                case 2:
                    bytes = bytes.Length > 1 ? [.. bytes[..offset], .. bytes[(offset + 1)..]] : bytes;
                    break;
                default:
                    random.NextBytes(bytes.AsSpan(offset, Math.Min(8, bytes.Length - offset)));
                    break;
            }
        }

        return bytes;
    }
}

using Google.Protobuf;
using Google.Protobuf.Reflection;
using Ordo.Protocol.V1;

namespace Ordo.Protocol.Tests;

/// <summary>Method names and the wire encoding must stay compatible with existing clients.</summary>
public sealed class GrpcContractTests
{
    [Fact]
    public void Service_method_names_are_stable()
    {
        Assert.Equal(
            [
                "Next",
                "NextStream <>",
                "Create",
                "SetKeyRetention",
                "Get",
                "List",
                "Remove",
                "GetKey",
                "OpenSession",
                "CloseSession",
                "AcknowledgeResponses",
                "DescribeKey",
                "Advance",
                "Resume",
            ],
            SequencesReflection.Descriptor.Services.Single().Methods.Select(FormatMethodNameWithStreaming)
        );
        Assert.Equal(
            [
                "Describe",
                "Initialize",
                "TransferLeader",
                "ChangeMembers",
                "ListQuotas",
                "GetSettings",
                "SetSettings",
                "Backup >",
                "ResumeNewNames",
            ],
            ClusterReflection.Descriptor.Services.Single().Methods.Select(FormatMethodNameWithStreaming)
        );
        Assert.Equal("ordo.v1", SequencesReflection.Descriptor.Package);
    }

    [Fact]
    public void Frame_encoding_is_stable()
    {
        var frame = new NextFrame
        {
            SessionId = 7,
            LowestPending = 3,
            Items =
            {
                new NextItem
                {
                    Number = 5,
                    Name = "ab",
                    Count = 1,
                    Key = "k",
                },
            },
        };
        Assert.Equal("080710031A0B0805120261621801" + "2A016B", Convert.ToHexString(frame.ToByteArray()));
        var reply = new NextReplyFrame
        {
            Items =
            {
                new NextItemReply
                {
                    Number = 5,
                    First = 1,
                    Last = 1,
                    Step = 1,
                },
            },
        };
        Assert.Equal("0A08" + "0805" + "2001" + "2801" + "3001", Convert.ToHexString(reply.ToByteArray()));
    }

    [Fact]
    public void Random_bytes_are_rejected_or_round_trip()
    {
        var random = new Random(TestSeed.Get());
        for (var round = 0; round < 20_000; round++)
        {
            var bytes = new byte[random.Next(60)];
            random.NextBytes(bytes);
            try
            {
                var frame = NextFrame.Parser.ParseFrom(bytes);
                Assert.Equal(frame, NextFrame.Parser.ParseFrom(frame.ToByteArray()));
            }
            catch (InvalidProtocolBufferException)
            {
                // The parser is allowed to reject malformed bytes with this exception. Any other exception fails the
                // test.
            }
        }
    }

    private static string FormatMethodNameWithStreaming(MethodDescriptor method) =>
        (
            method.Name
            + (method.IsClientStreaming || method.IsServerStreaming ? " " : "")
            + (method.IsClientStreaming ? "<" : "")
            + (method.IsServerStreaming ? ">" : "")
        ).TrimEnd();
}

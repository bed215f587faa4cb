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
                "CreateSequence",
                "GetSequence",
                "ListSequences",
                "UpdateSequence",
                "DeleteSequence",
                "ExpireSequenceKeys",
                "GetIdempotencyKey",
                "AdvanceSequence",
                "PreviewAdvance",
                "ResumeSequence",
                "PreviewResume",
                "ResumeNewNames",
            ],
            SequencesReflection.Descriptor.Services.Single().Methods.Select(FormatMethodNameWithStreaming)
        );
        Assert.Equal(
            [
                "GetCluster",
                "InitializeCluster",
                "TransferLeader",
                "AddMember",
                "PromoteMember",
                "ReplaceMember",
                "RemoveMember",
                "GetQuotas",
                "GetSettings",
                "UpdateSettings",
                "Backup >",
                "ConfirmBackup",
            ],
            ClusterReflection.Descriptor.Services.Single().Methods.Select(FormatMethodNameWithStreaming)
        );
        Assert.Equal(
            ["CreateSession", "DeleteSession", "AcknowledgeResponses", "NextGroup", "Execute <>"],
            SessionsReflection.Descriptor.Services.Single().Methods.Select(FormatMethodNameWithStreaming)
        );
        Assert.Equal("ordo.v1", SequencesReflection.Descriptor.Package);
    }

    [Fact]
    public void Frame_encoding_is_stable()
    {
        var frame = new ExecuteRequest
        {
            SessionId = 7,
            LowestPending = 3,
            Items =
            {
                new RequestItem
                {
                    RequestNumber = 5,
                    Next = new() { Name = "ab", IdempotencyKey = "k" },
                },
            },
        };
        Assert.Equal("080710031A0B0805" + "1A070A02616222016B", Convert.ToHexString(frame.ToByteArray()));
        var reply = new ExecuteResponse
        {
            Items =
            {
                new ResponseItem
                {
                    RequestNumber = 5,
                    Next = new() { First = 1, Last = 1 },
                },
            },
        };
        Assert.Equal("0A08" + "0805" + "1A04" + "1001" + "1801", Convert.ToHexString(reply.ToByteArray()));
    }

    private static string FormatMethodNameWithStreaming(MethodDescriptor method) =>
        (
            method.Name
            + (method.IsClientStreaming || method.IsServerStreaming ? " " : "")
            + (method.IsClientStreaming ? "<" : "")
            + (method.IsServerStreaming ? ">" : "")
        ).TrimEnd();
}

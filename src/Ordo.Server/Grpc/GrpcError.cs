using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Ordo.Replication;
using Ordo.Server.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Grpc;

/// <summary>
/// Why a call got no result, as gRPC says it: the status, and a word for programs; both are those of the HTTP face.
/// </summary>
internal readonly record struct GrpcError(Status Status, string ReasonCode)
{
    private const string ReasonTrailerName = "ordo-reason";

    public static GrpcError From(in CommandResult result, Command command)
    {
        var problem = CommandProblemFactory.FromResult(result, command);
        return new GrpcError(
            new Status(ToStatusCode(result.Status, problem.StatusCode), problem.Detail),
            problem.ErrorCode
        );
    }

    /// <summary>Not done is UNAVAILABLE, unknown is DEADLINE_EXCEEDED (INVARIANTS 15).</summary>
    public static GrpcError From(in Failure failure) =>
        failure.Kind switch
        {
            FailureKind.Unavailable => new GrpcError(new Status(StatusCode.Unavailable, failure.Reason), "unavailable"),
            FailureKind.Rejected => new GrpcError(
                new Status(StatusCode.FailedPrecondition, failure.Reason),
                "rejected"
            ),
            _ => new GrpcError(new Status(StatusCode.DeadlineExceeded, failure.Reason), "outcome-unknown"),
        };

    /// <summary>Converts the reason why a call was not authorized.</summary>
    public static GrpcError From(in HttpProblem problem) =>
        new(
            new Status(
                problem.StatusCode switch
                {
                    StatusCodes.Status401Unauthorized => StatusCode.Unauthenticated,
                    StatusCodes.Status403Forbidden => StatusCode.PermissionDenied,
                    _ => StatusCode.Unavailable,
                },
                problem.Detail
            ),
            problem.ErrorCode
        );

    public static GrpcError MemberStoppingError =>
        From(new Failure(FailureKind.Unavailable, "This member is stopping. Send the request to another member."));

    /// <summary>Why a topic cannot be read on from a place.</summary>
    public static GrpcError From(TopicPage page, string topic)
    {
        if (page.Kind == TopicPageKind.TopicNotFound)
        {
            return NotFound("topic-not-found", CommandProblemFactory.UnknownTopic(topic).Detail);
        }

        var problem = CommandProblemFactory.OffsetOutOfRange(page, topic);
        return new GrpcError(new Status(StatusCode.OutOfRange, problem.Detail), problem.ErrorCode)
        {
            ExtraTrailers = new Metadata
            {
                { "ordo-checkpoint", $"{page.CheckpointOffset}" },
                { "ordo-next", $"{page.NextCursor.NextOffset}" },
                { "ordo-topic", $"{page.TopicId}" },
            },
        };
    }

    public static GrpcError InvalidArgument(string detail) =>
        new(new Status(StatusCode.InvalidArgument, detail), "invalid");

    public static GrpcError NotFound(string reason, string detail) =>
        new(new Status(StatusCode.NotFound, detail), reason);

    /// <summary>What else programs are told.</summary>
    private Metadata? ExtraTrailers { get; init; }

    public RpcException ToException()
    {
        var trailers = ExtraTrailers ?? [];
        trailers.Add(ReasonTrailerName, ReasonCode);
        return new RpcException(Status, trailers);
    }

    private static StatusCode ToStatusCode(CommandStatus status, int httpStatus) =>
        (status, httpStatus) switch
        {
            (CommandStatus.ConfigurationMismatch, _) => StatusCode.AlreadyExists,
            (CommandStatus.SequenceExhausted, _) => StatusCode.OutOfRange,
            (_, StatusCodes.Status404NotFound) => StatusCode.NotFound,
            (_, StatusCodes.Status401Unauthorized) => StatusCode.Unauthenticated,
            (_, StatusCodes.Status403Forbidden) => StatusCode.PermissionDenied,
            (_, StatusCodes.Status503ServiceUnavailable or StatusCodes.Status429TooManyRequests) =>
                StatusCode.ResourceExhausted,
            _ => StatusCode.FailedPrecondition,
        };
}

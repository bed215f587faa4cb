using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Ordo.Replication;
using Ordo.Server.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Grpc;

/// <summary>
/// Why a call got no result, as gRPC says it: the status, and a word for programs; both are those of the HTTP face.
/// </summary>
internal readonly record struct CallProblem(Status Status, string Reason)
{
    private const string ReasonTrailer = "ordo-reason";

    public static CallProblem Of(in CommandResult result, Command command)
    {
        var problem = CommandProblem.Of(result, command);
        return new CallProblem(new Status(CodeOf(result.Status, problem.Status), problem.Detail), problem.Code);
    }

    /// <summary>Not done is UNAVAILABLE, unknown is DEADLINE_EXCEEDED (PROMISES 15).</summary>
    public static CallProblem Of(in Failure failure) =>
        failure.Kind switch
        {
            FailureKind.NotDone => new CallProblem(new Status(StatusCode.Unavailable, failure.Reason), "not-done"),
            FailureKind.Refused => new CallProblem(
                new Status(StatusCode.FailedPrecondition, failure.Reason),
                "refused"
            ),
            _ => new CallProblem(new Status(StatusCode.DeadlineExceeded, failure.Reason), "unknown"),
        };

    /// <summary>Converts the reason why a call was not authorized.</summary>
    public static CallProblem Of(in Problem problem) =>
        new(
            new Status(
                problem.Status switch
                {
                    StatusCodes.Status401Unauthorized => StatusCode.Unauthenticated,
                    StatusCodes.Status403Forbidden => StatusCode.PermissionDenied,
                    _ => StatusCode.Unavailable,
                },
                problem.Detail
            ),
            problem.Code
        );

    public static CallProblem Stopping =>
        Of(new Failure(FailureKind.NotDone, "This member is stopping. Send the request to another member."));

    /// <summary>Why a topic cannot be read on from a place.</summary>
    public static CallProblem Of(TopicPage page, string topic)
    {
        if (page.Kind == TopicPageKind.Unknown)
        {
            return NotFound("unknown-topic", CommandProblem.UnknownTopic(topic).Detail);
        }

        var problem = CommandProblem.HistoryGone(page, topic);
        return new CallProblem(new Status(StatusCode.OutOfRange, problem.Detail), problem.Code)
        {
            More = new Metadata
            {
                { "ordo-checkpoint", $"{page.Checkpoint}" },
                { "ordo-next", $"{page.Next.Next}" },
                { "ordo-topic", $"{page.Topic}" },
            },
        };
    }

    public static CallProblem Invalid(string detail) => new(new Status(StatusCode.InvalidArgument, detail), "invalid");

    public static CallProblem NotFound(string reason, string detail) =>
        new(new Status(StatusCode.NotFound, detail), reason);

    /// <summary>What else programs are told.</summary>
    private Metadata? More { get; init; }

    public RpcException AsException()
    {
        var trailers = More ?? [];
        trailers.Add(ReasonTrailer, Reason);
        return new RpcException(Status, trailers);
    }

    private static StatusCode CodeOf(CommandStatus status, int httpStatus) =>
        (status, httpStatus) switch
        {
            (CommandStatus.Differs, _) => StatusCode.AlreadyExists,
            (CommandStatus.Exhausted, _) => StatusCode.OutOfRange,
            (_, StatusCodes.Status404NotFound) => StatusCode.NotFound,
            (_, StatusCodes.Status401Unauthorized) => StatusCode.Unauthenticated,
            (_, StatusCodes.Status403Forbidden) => StatusCode.PermissionDenied,
            (_, StatusCodes.Status503ServiceUnavailable or StatusCodes.Status429TooManyRequests) =>
                StatusCode.ResourceExhausted,
            _ => StatusCode.FailedPrecondition,
        };
}

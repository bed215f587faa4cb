using System.Globalization;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Decides what a member's error means for the client.</summary>
internal static class ProblemClassifier
{
    /// <summary>Returns the error code. The code of a newer member becomes the general code of its kind.</summary>
    public static OrdoErrorCode GetErrorCode(this Problem problem)
    {
        if (ErrorTable.TryParse(problem.Code, out var code))
        {
            return code;
        }

        return problem.Kind switch
        {
            FailureKind.Rejected => OrdoErrorCode.Rejected,
            FailureKind.Unavailable => OrdoErrorCode.Unavailable,
            _ => OrdoErrorCode.OutcomeUnknown,
        };
    }

    /// <summary>
    /// Whether the session has ended, or a copy of this process may be using it. The attempt was not executed.
    /// </summary>
    public static bool RequiresNewSession(this OrdoErrorCode code) =>
        code is OrdoErrorCode.SessionNotFound or OrdoErrorCode.RequestNumberReused or OrdoErrorCode.ResponseDiscarded;

    /// <summary>Returns the exception for the caller if the member has rejected the request, or null.</summary>
    public static OrdoException? ToRejectionOrNull(this Problem problem)
    {
        var code = problem.GetErrorCode();
        if (code == OrdoErrorCode.OffsetOutOfRange)
        {
            return new OrdoOffsetOutOfRangeException(
                new TopicCursor(problem.NextOffset, problem.HasTopicId ? (long)problem.TopicId : null),
                problem.Detail
            );
        }

        return ErrorTable.Get(code).Kind == FailureKind.Rejected
            ? new OrdoRejectedException(code, problem.Detail)
            {
                Number = problem.HasNumber ? problem.Number : null,
                Date = problem.HasDate ? DateOnly.ParseExact(problem.Date, "O", CultureInfo.InvariantCulture) : null,
            }
            : null;
    }
}

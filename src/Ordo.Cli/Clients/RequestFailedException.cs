using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Protocol;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Clients;

/// <summary>Fails a command with an error of the API. Each kind of failure has its own exit code.</summary>
internal sealed class RequestFailedException(OrdoErrorCode code, string message, int? exitCode = null)
    : CommandException(message, exitCode ?? GetExitCode(code))
{
    public const int RejectedExitCode = 3;
    public const int UnavailableExitCode = 4;
    public const int OutcomeUnknownExitCode = 5;

    public Proto.Problem Problem { get; } = Problems.Create(code, message);

    /// <param name="message">Replaces the message of the client library.</param>
    public static RequestFailedException From(OrdoException failure, string? message = null)
    {
        var code = failure switch
        {
            OrdoRejectedException rejection => rejection.ErrorCode,
            OrdoOffsetOutOfRangeException => OrdoErrorCode.OffsetOutOfRange,
            OrdoUnavailableException => OrdoErrorCode.Unavailable,
            _ => OrdoErrorCode.OutcomeUnknown,
        };
        var result = new RequestFailedException(code, message ?? ClientErrors.GetMessage(failure));
        if (failure is OrdoOffsetOutOfRangeException outOfRange)
        {
            ProtoMapper.CopyCursor(outOfRange, result.Problem);
        }

        if (failure is OrdoRejectedException { Number: { } number, Date: { } date })
        {
            result.Problem.Number = number;
            result.Problem.Date = JsonOutput.FormatDate(date);
        }

        return result;
    }

    private static int GetExitCode(OrdoErrorCode code) =>
        ErrorTable.Get(code).Kind switch
        {
            Proto.FailureKind.Rejected => RejectedExitCode,
            Proto.FailureKind.Unavailable => UnavailableExitCode,
            _ => OutcomeUnknownExitCode,
        };
}

using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.Protocol;

namespace Ordo.AspNetCore;

/// <summary>What the caller of an application learns about a failed call to Ordo.</summary>
/// <param name="Detail">
/// A fixed text. The message of an exception is meant for operators, and can name addresses, users and other data.
/// </param>
internal sealed record OrdoProblem(int Status, string Code, string Detail)
{
    private static readonly OrdoProblem Unavailable = Create(
        OrdoErrorCode.Unavailable,
        "A required service is unavailable. Try again later."
    );

    private static readonly OrdoProblem OutcomeUnknown = Create(
        OrdoErrorCode.OutcomeUnknown,
        "The request may have taken effect. Check its result, or repeat it with the same idempotency key."
    );

    private static readonly OrdoProblem InternalError = new(
        StatusCodes.Status500InternalServerError,
        "internal-error",
        "The application could not process the request. Contact its operator."
    );

    /// <summary>The date of the document that a reused key belongs to. A retry has to send that date.</summary>
    public DateOnly? Date { get; init; }

    /// <summary>Returns the problem for the outermost Ordo exception, or null if there is none.</summary>
    public static OrdoProblem? Find(Exception? exception) =>
        exception switch
        {
            null => null,
            OrdoUnavailableException => Unavailable,
            OrdoOutcomeUnknownException or OrdoCanceledException => OutcomeUnknown,
            OrdoRejectedException rejection => FromRejection(rejection.ErrorCode) with { Date = rejection.Date },
            OrdoException => InternalError,

            // An unknown outcome has the highest status, so a failure that had no effect cannot hide it.
            AggregateException aggregate => aggregate.InnerExceptions.Select(Find).MaxBy(problem => problem?.Status),
            _ => Find(exception.InnerException),
        };

    private static OrdoProblem FromRejection(OrdoErrorCode code)
    {
        if (DescribeCallerError(code) is { } detail)
        {
            return Create(code, detail);
        }

        var isFull =
            code is OrdoErrorCode.QuotaExceeded or OrdoErrorCode.ResponseQuotaExceeded or OrdoErrorCode.DiskSpaceLow;
        return isFull || code == OrdoErrorCode.SequenceSuspended ? Unavailable : InternalError;
    }

    /// <summary>
    /// Describes a rejection that the data of a request can cause. Returns null for every other code, because the
    /// caller is not responsible for the application's credentials, names and definitions.
    /// </summary>
    private static string? DescribeCallerError(OrdoErrorCode code) =>
        code switch
        {
            OrdoErrorCode.Invalid => "A value of the request is invalid. Check the request.",
            OrdoErrorCode.KeyReused =>
                "The idempotency key was used for a different request. For the same operation, repeat the original "
                    + "request unchanged. Only another operation needs a new key.",
            OrdoErrorCode.PeriodClosed => "The date is in a closed period. Use a date in an open period.",
            OrdoErrorCode.NotFound => "The number, period or other item does not exist. Check the request.",
            OrdoErrorCode.FormatMismatch => "The date, series or number does not fit the format. Check the request.",
            OrdoErrorCode.NumberVoided => "The number is void and can no longer be used.",
            OrdoErrorCode.NumberTrimmed => "The number is no longer in the register.",
            OrdoErrorCode.Exhausted => "The next number would exceed a limit of its sequence, so none was issued.",
            OrdoErrorCode.OffsetMismatch or OrdoErrorCode.VersionMismatch =>
                "The data has changed in the meantime. Read it again, and then retry.",
            _ => null,
        };

    private static OrdoProblem Create(OrdoErrorCode code, string detail)
    {
        var definition = ErrorTable.Get(code);
        return new OrdoProblem(definition.HttpStatus, definition.WireCode, detail);
    }
}

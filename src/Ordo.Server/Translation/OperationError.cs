using System.Diagnostics.CodeAnalysis;
using Ordo.Protocol.V1;
using Ordo.Replication;
using FailureKind = Ordo.Replication.FailureKind;

namespace Ordo.Server.Operations;

/// <summary>An expected failure of an operation. Front ends translate it with the <see cref="ErrorTable"/>.</summary>
/// <param name="Message">States the cause, and then what to do.</param>
internal sealed record OperationError(OrdoErrorCode Code, string Message)
{
    public static OperationError MemberStopping { get; } =
        Unavailable("This member is stopping. Send the request to another member.");

    public ErrorDefinition Definition => ErrorTable.Get(Code);

    /// <summary>Whether the caller lacks valid credentials or a permission.</summary>
    public bool IsDenial =>
        Code
            is OrdoErrorCode.Unauthenticated
                or OrdoErrorCode.TooManyFailures
                or OrdoErrorCode.Forbidden
                or OrdoErrorCode.NodeAccessDenied;

    /// <summary>A more specific status than that of the code, such as 413 for an invalid request.</summary>
    public int? HttpStatus { get; init; }

    /// <summary>Where the reader can continue after <see cref="OrdoErrorCode.OffsetOutOfRange"/>.</summary>
    public ResumePoint? Resume { get; init; }

    /// <summary>The document that has the key, after <see cref="OrdoErrorCode.KeyReused"/>.</summary>
    public (string Number, string Date)? StoredDocument { get; init; }

    /// <summary>The columns to choose from, if a file of numbers is ambiguous.</summary>
    public IReadOnlyList<string> Columns { get; init; } = [];

    /// <summary>Whether this is the result that an earlier request with the same idempotency key received.</summary>
    public bool IsReplayed { get; init; }

    public static OperationError Invalid(string message) => new(OrdoErrorCode.Invalid, message);

    public static OperationError Unavailable(string message) => new(OrdoErrorCode.Unavailable, message);

    /// <summary>Converts a member's <see cref="Failure"/>, such as a timeout, into an error for the client.</summary>
    public static OperationError From(in Failure failure) =>
        failure.Kind switch
        {
            FailureKind.Unavailable => Unavailable(failure.Reason),
            FailureKind.Rejected when failure.IsDiskSpaceLow => new(OrdoErrorCode.DiskSpaceLow, failure.Reason),
            FailureKind.Rejected => new(OrdoErrorCode.Rejected, failure.Reason),
            _ => new(OrdoErrorCode.OutcomeUnknown, failure.Reason),
        };

    public Problem ToProblem()
    {
        var problem = Problems.Create(Code, Message, HttpStatus);
        problem.Columns.AddRange(Columns);
        if (IsReplayed)
        {
            problem.Replayed = true;
        }

        if (StoredDocument is { } document)
        {
            (problem.Number, problem.Date) = document;
        }

        if (Resume is null)
        {
            return problem;
        }

        (problem.TopicId, problem.NextOffset) = Resume;
        return problem.WithoutEmptyFields();
    }
}

/// <summary>Tells a client where to continue reading a topic when the requested position is not available.</summary>
internal sealed record ResumePoint(ulong TopicId, long NextOffset);

/// <summary>Either a value or an <see cref="OperationError"/>. Both convert to it implicitly.</summary>
internal readonly struct OperationResult<T>
{
    private OperationResult(T? value, OperationError? error) => (Value, Error) = (value, error);

    public T? Value { get; }

    public OperationError? Error { get; }

    [MemberNotNullWhen(true, nameof(Error))]
    [MemberNotNullWhen(false, nameof(Value))]
    public bool IsError => Error is not null;

    public static implicit operator OperationResult<T>(T value) => new(value, error: null);

    public static implicit operator OperationResult<T>(OperationError error) => new(default, error);
}

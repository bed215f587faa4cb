using Google.Protobuf.Reflection;
using Ordo.Client;
using Ordo.StateMachine;
using ReadLevel = Ordo.Protocol.V1.ReadLevel;

namespace Ordo.Server.Operations;

/// <summary>The implementation of one rpc in <c>proto/ordo/v1</c>, which all front ends share.</summary>
/// <remarks>
/// An operation authenticates and authorizes its caller, validates the request, and returns a reply or an
/// <see cref="OperationError"/>. A front end only translates requests, replies and errors.
/// </remarks>
internal abstract class Operation(ServiceDescriptor service, string name)
{
    private static readonly OrdoErrorCode[] CommonErrors =
    [
        OrdoErrorCode.InvalidRequest,
        OrdoErrorCode.Unauthenticated,
        OrdoErrorCode.TooManyAuthenticationFailures,
        OrdoErrorCode.Forbidden,
        OrdoErrorCode.Unavailable,
    ];

    private static readonly OrdoErrorCode[] SessionErrors =
    [
        OrdoErrorCode.OutcomeUnknown,
        OrdoErrorCode.SessionNotFound,
        OrdoErrorCode.SessionWindowExceeded,
        OrdoErrorCode.RequestNumberReused,
        OrdoErrorCode.ResponseDiscarded,
        OrdoErrorCode.ResponseQuotaExceeded,
    ];

    public MethodDescriptor Rpc { get; } =
        service.FindMethodByName(name)
        ?? throw new ArgumentException($"{service.FullName} has no rpc '{name}'.", nameof(name));

    /// <summary>The gRPC path, such as <c>/ordo.v1.Sequences/Next</c>.</summary>
    public string Path => $"/{Rpc.Service.FullName}/{Rpc.Name}";

    /// <summary>The permission that a caller needs. <see cref="Permission.None"/> admits any user.</summary>
    public abstract Permission Permission { get; }

    /// <summary>Whether some requests read only this member's state, so that they work without a quorum.</summary>
    public abstract bool SupportsLocalReads { get; }

    /// <summary>The error codes that are specific to this operation.</summary>
    public IReadOnlyList<OrdoErrorCode> Errors { get; init; } = [];

    /// <summary>All error codes that the operation can return.</summary>
    public virtual IEnumerable<OrdoErrorCode> AllErrors =>
        CommonErrors.Union(Errors).Union(Rpc.InputType.FindFieldByName("session") is null ? [] : SessionErrors);

    /// <summary>Calls the visitor with the request and reply types of this operation.</summary>
    public abstract void Accept(IOperationVisitor visitor);

    /// <summary>Writes an entry to the audit log if the request is administrative.</summary>
    protected Task AuditAsync(object request, OperationCall call, OperationError? error) =>
        AuditPolicy.Describe(this, request, call.Caller.LastKnownUser) is { } subject
            ? call.Member.AuditLog.WriteAsync(call.Caller, this, subject, error)
            : Task.CompletedTask;
}

/// <summary>Lets a front end bind operations without knowing their message types.</summary>
internal interface IOperationVisitor
{
    void Visit<TRequest, TReply>(UnaryOperation<TRequest, TReply> operation)
        where TRequest : class
        where TReply : class;

    void Visit<TRequest, TReply>(ServerStreamOperation<TRequest, TReply> operation)
        where TRequest : class
        where TReply : class;

    void Visit<TRequest, TReply>(DuplexOperation<TRequest, TReply> operation)
        where TRequest : class
        where TReply : class;
}

/// <summary>An operation that starts with a single request.</summary>
internal abstract class Operation<TRequest>(ServiceDescriptor service, string name) : Operation(service, name)
{
    /// <summary>
    /// Returns an error message if the request is invalid, and null otherwise. This function need not repeat the checks
    /// that the state machine command makes on its own fields.
    /// </summary>
    public Func<TRequest, string?>? Validate { get; init; }

    /// <summary>
    /// Returns the read consistency that a request asks for. If this property is null, all reads of the operation are
    /// linearizable.
    /// </summary>
    public Func<TRequest, ReadLevel>? Level { get; init; }

    public override bool SupportsLocalReads => Level is not null && Permission <= Permission.Read;

    protected ReadLevel GetLevel(TRequest request) => Level?.Invoke(request) ?? ReadLevel.Linearizable;

    /// <summary>Authenticates the caller, checks the permission, and validates the request, in that order.</summary>
    /// <remarks>
    /// This check only rejects requests early. This member's user list can be outdated, so the permission is checked
    /// again when the command is applied or the state is read.
    /// </remarks>
    protected async ValueTask<OperationError?> AdmitAsync(
        TRequest request,
        OperationCall call,
        Permission permission,
        string target
    )
    {
        var level = GetLevel(request);
        var isLocalRead = SupportsLocalReads && level == ReadLevel.Local;
        if (await call.Caller.AdmitAsync(permission, target, isLocalRead) is { } denial)
        {
            return denial;
        }

        if (!Enum.IsDefined(level))
        {
            return OperationError.Invalid($"Invalid read level {(int)level}. Use 0 (linearizable) or 1 (local).");
        }

        return Validate?.Invoke(request) is { } violation ? OperationError.Invalid(violation) : call.Fence.Error;
    }
}

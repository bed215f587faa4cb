using Google.Protobuf;
using Google.Protobuf.Reflection;
using Ordo.Protocol.V1;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>The implementation of one rpc in <c>proto/ordo/v1</c>, which all front ends share.</summary>
/// <remarks>
/// An operation authenticates and authorizes its caller, validates the request, and returns a reply or an
/// <see cref="OperationError"/>. A front end only translates requests, replies and errors.
/// </remarks>
/// <param name="requestType">Identifies the rpc, because no two rpcs have the same request type.</param>
internal abstract class Operation(Type requestType)
{
    public static IReadOnlyList<ServiceDescriptor> Services { get; } =
    [
        SequenceService.Descriptor,
        RegisterService.Descriptor,
        SessionService.Descriptor,
        TopicService.Descriptor,
        ConsumerService.Descriptor,
        LeaseService.Descriptor,
        LockService.Descriptor,
        NodeService.Descriptor,
        ClusterService.Descriptor,
        UserService.Descriptor,
        AuditService.Descriptor,
    ];

    public MethodDescriptor Rpc =>
        field ??= Services.SelectMany(service => service.Methods).Single(rpc => rpc.InputType.ClrType == requestType);

    /// <summary>The gRPC path, such as <c>/ordo.v1.SequenceService/Next</c>.</summary>
    public string Path => $"/{Rpc.Service.FullName}/{Rpc.Name}";

    /// <summary>The permission that a caller needs. <see cref="Permission.None"/> allows any user.</summary>
    public abstract Permission Permission { get; }

    /// <summary>Whether the operation reads only this member's state, so that it works without a quorum.</summary>
    public bool IsAlwaysLocal { get; init; }

    /// <summary>Whether at least some requests work without a quorum.</summary>
    public bool SupportsLocalReads =>
        IsAlwaysLocal
        || (RequestFieldsByName.ContainsKey("read_level") && Permission is Permission.None or Permission.Read);

    /// <summary>
    /// Whether calls are accepted even if the caller's other calls have used up its share of the member's capacity. Set
    /// this for operations that must work under overload. These keep leases alive, end the waits of other calls, or
    /// manage the cluster.
    /// </summary>
    public bool HasPriority { get; init; }

    /// <summary>Whether every failure is logged. The admin and backup permissions imply that.</summary>
    public bool LogsFailure
    {
        get => field || Permission is Permission.Admin or Permission.Backup;
        init;
    }

    /// <summary>
    /// Whether a successful call is written to the security log. Set this for administrative operations that leave no
    /// record in the audit log.
    /// </summary>
    public bool LogsSuccess { get; init; }

    /// <summary>
    /// The fields of the request by name. They are cached here, because protobuf's own lookup by name allocates a
    /// string each time.
    /// </summary>
    protected Dictionary<string, FieldDescriptor> RequestFieldsByName =>
        field ??= Rpc.InputType.Fields.InDeclarationOrder().ToDictionary(item => item.Name);

    /// <summary>Calls the visitor with the request and reply types of this operation.</summary>
    public abstract void Accept(IOperationVisitor visitor);

    /// <summary>Writes the outcome of a call to the <see cref="SecurityLog"/>, if it belongs there.</summary>
    protected void LogOutcome(OperationCall call, OperationError? error)
    {
        if (error is null ? LogsSuccess : error.IsDenial || LogsFailure)
        {
            call.Member.SecurityLog.Write(call.Caller.Source, Rpc.Name, error?.Code, error?.Message ?? "");
        }
    }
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
internal abstract class Operation<TRequest>() : Operation(typeof(TRequest))
{
    /// <summary>
    /// Returns an error message if the request is invalid, and null otherwise. This function need not repeat the checks
    /// that the state machine command makes on its own fields.
    /// </summary>
    public Func<TRequest, string?>? Validate { get; init; }

    /// <summary>Returns a field that many requests have, or the default value if this request lacks it.</summary>
    protected T? GetField<T>(TRequest request, string name) =>
        RequestFieldsByName.GetValueOrDefault(name)?.Accessor.GetValue((IMessage)request!) is T value ? value : default;

    protected ReadLevel GetLevel(TRequest request) =>
        IsAlwaysLocal ? ReadLevel.Local : GetField<ReadLevel>(request, "read_level");

    /// <summary>Authenticates the caller, checks the permission, and validates the request, in that order.</summary>
    /// <remarks>
    /// This check only rejects requests early. This member's user list can be outdated, so the permission is checked
    /// again when the command is applied or the state is read.
    /// </remarks>
    protected async ValueTask<OperationError?> CheckRequestAsync(
        TRequest request,
        OperationCall call,
        Permission permission,
        string target
    )
    {
        var level = GetLevel(request);
        var isLocalRead = level == ReadLevel.Local && SupportsLocalReads;
        if (await call.Caller.AuthorizeAsync(permission, target, isLocalRead) is { } denial)
        {
            return denial;
        }

        var violation = RequestFields.ValidateEnum(level) ?? Validate?.Invoke(request);
        return violation is null ? null : OperationError.Invalid(violation);
    }
}

using System.Globalization;
using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Json;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>Records administrative requests in the <see cref="AuditLog"/>.</summary>
internal static class AuditPolicy
{
    /// <summary>Any user can send large requests that are rejected. Formatting those would waste the CPU.</summary>
    private const int MaxRejectedRequestBytes = 4096;

    private static readonly string[] TargetFields = ["topic", "name", "id", "peer_address"];

    /// <summary>The <see cref="Operation.Audit"/> of an operation whose requests are all administrative.</summary>
    public static Func<IMessage, AccessUser?, AuditSubject?> Always { get; } = (request, _) => Describe(request);

    /// <summary>Describes a request with all of its fields. It must not contain secrets or stored data.</summary>
    public static AuditSubject Describe(IMessage request)
    {
        var target = TargetFields.Select(request.Descriptor.FindFieldByName).FirstOrDefault(field => field is not null);
        var name = Convert.ToString(target?.Accessor.GetValue(request), CultureInfo.InvariantCulture);
        return new AuditSubject(name ?? "") { Request = request };
    }

    /// <summary>Writes the entry for an administrative request that has ended.</summary>
    /// <param name="error">Why the request failed, or null.</param>
    public static Task WriteAsync(
        this AuditLog log,
        Caller caller,
        Operation operation,
        AuditSubject subject,
        OperationError? error
    )
    {
        var outcome = error?.Definition.WireCode ?? "ok";
        var mayHaveTakenEffect = error is null or { Definition.Kind: FailureKind.OutcomeUnknown };
        if (subject.Request is { } request)
        {
            var isOmitted = !mayHaveTakenEffect && request.CalculateSize() > MaxRejectedRequestBytes;
            subject = new AuditSubject(subject.Target, isOmitted ? "(too large)" : ApiJsonWriter.Format(request));
        }

        return log.WriteAsync(
            new AuditEntry(
                caller.NameForAudit,
                operation.Rpc.Name,
                subject,
                outcome,
                mayHaveTakenEffect,
                caller.Api,
                caller.Address
            )
        );
    }
}

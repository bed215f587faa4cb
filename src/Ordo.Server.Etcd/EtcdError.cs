using Grpc.Core;

namespace Ordo.Server.Etcd;

/// <summary>What a member does after a call to etcd has failed.</summary>
internal enum EtcdErrorTreatment
{
    /// <summary>Logs in again, and retries at the next server. Only a lasting outage is reported.</summary>
    Retry,

    /// <summary>Like <see cref="Retry"/>, but also disconnects, because one name can stand for many servers.</summary>
    LeaveServer,

    /// <summary>Reports the error at once, and retries slowly until an operator has removed its cause.</summary>
    ReportAndRetry,

    /// <summary>Rejects commands until etcd has free space again.</summary>
    WaitForSpace,

    /// <summary>Reads again at the current revision.</summary>
    ReadAgain,

    /// <summary>Requests a new lease.</summary>
    ReplaceLease,

    /// <summary>Stops the member. If the call has written a batch, rejects commands and repeats it instead.</summary>
    Fail,
}

/// <summary>The treatment of an error from etcd, and the advice for the operator.</summary>
/// <remarks>
/// The table covers the errors in etcd's <c>api/v3rpc/rpctypes/error.go</c> that Ordo's calls can get. It goes by the
/// text, because the status codes differ between versions. For example, a learner rejects calls as unavailable up to
/// etcd 3.5, and with a failed precondition from 3.6 on.
/// </remarks>
internal sealed record EtcdError(EtcdErrorTreatment Treatment, string Advice)
{
    public const string QuotaExceededMessage =
        "etcd has used up its storage quota (--quota-backend-bytes) and raised the NOSPACE alarm. Run "
        + "'etcdctl compact', 'etcdctl defrag' and 'etcdctl alarm disarm', in that order. To keep etcd from "
        + "filling up again, enable automatic compaction by starting etcd with --auto-compaction-retention=5m.";

    private const string PermissionDeniedText = "permission denied";
    private const string KeyPrefixPlaceholder = "{prefix}";

    /// <summary>The packages in which etcd's errors arise. Older versions pass on some errors of "auth".</summary>
    private static readonly string[] Sources = ["etcdserver: ", "auth: ", "grpc: "];

    private static readonly EtcdError Outage = new(
        EtcdErrorTreatment.Retry,
        "Check whether a quorum of its servers is running, and whether etcd:servers is right. With TLS, each address "
            + "must begin with https://, and etcd:ca, etcd:certificate and etcd:key must match what etcd expects."
    );

    private static readonly EtcdError Timeout = Outage with { Treatment = EtcdErrorTreatment.LeaveServer };

    /// <summary><see cref="EtcdLogReader"/> also reports this, if the log changes while it is being read.</summary>
    private static readonly EtcdError MissingRevision = new(
        EtcdErrorTreatment.ReadAgain,
        "Let etcd keep a few minutes of history (--auto-compaction-retention)."
    );

    private static readonly EtcdError WrongServer = new(
        EtcdErrorTreatment.ReportAndRetry,
        "The server does not offer the etcd API. Set etcd:servers to addresses with the client ports of etcd (2379 by "
            + "default)."
    );

    /// <summary>An unknown error does not stop the member, because it may concern only one server.</summary>
    private static readonly EtcdError Unknown = new(
        EtcdErrorTreatment.ReportAndRetry,
        "Ordo does not know this error. Look for its cause in etcd's log."
    );

    /// <summary>Each row has the beginnings of the texts that it applies to.</summary>
    private static readonly (string[] Texts, EtcdError Error)[] Table =
    [
        (
            ["no leader", "not leader", "leader changed", "server stopped", "request timed out", "unhealthy cluster"],
            Outage
        ),
        (["lease already exists"], Outage),
        (
            ["rpc not supported for learner"],
            new(EtcdErrorTreatment.LeaveServer, "A learner serves no clients. Add etcd's voters to etcd:servers.")
        ),
        (
            ["not capable"],
            new(EtcdErrorTreatment.LeaveServer, "Check that etcd has started, and that its servers reach each other.")
        ),
        (
            ["too many requests"],
            new(EtcdErrorTreatment.Retry, "etcd is overloaded. Reduce its load, or give it faster disks.")
        ),
        (
            ["invalid auth token", "revision of auth store is old", "revision in header is old"],
            new(EtcdErrorTreatment.Retry, "Check that all etcd servers have the same --auth-token.")
        ),
        (
            ["authentication is not enabled"],
            new(EtcdErrorTreatment.ReportAndRetry, "Turn authentication on in etcd, or remove the setting etcd:user.")
        ),
        (
            ["authentication failed", "user name not found"],
            new(EtcdErrorTreatment.ReportAndRetry, "Check the user's name and password (the etcd:user setting).")
        ),
        (
            [PermissionDeniedText, "user name is empty"],
            new(
                EtcdErrorTreatment.ReportAndRetry,
                "Configure this member with an etcd user that may read and write keys with the prefix "
                    + $"'{KeyPrefixPlaceholder}' (the etcd:user setting)."
            )
        ),
        (
            ["too many operations in txn request"],
            new(
                EtcdErrorTreatment.ReportAndRetry,
                "Configure etcd to allow at least 128 operations, which is its default (--max-txn-ops)."
            )
        ),
        (["mvcc: database space exceeded"], new(EtcdErrorTreatment.WaitForSpace, QuotaExceededMessage)),
        (["mvcc: required revision"], MissingRevision),
        (
            ["requested lease not found"],
            new(EtcdErrorTreatment.ReplaceLease, "Check that no other application revokes Ordo's leases.")
        ),
        (
            ["request is too large", "received message larger than max"],
            new(
                EtcdErrorTreatment.Fail,
                "Configure etcd to allow requests of 1.5 MiB, which is its default (--max-request-bytes)."
            )
        ),
        (
            ["corrupt cluster"],
            new(
                EtcdErrorTreatment.Fail,
                "etcd has raised the CORRUPT alarm. Replace the server that 'etcdctl alarm list' names, and run "
                    + "'etcdctl alarm disarm'. Do not restore etcd from a backup while this cluster depends on it."
            )
        ),
        (
            [
                "key is not provided",
                "key not found",
                "value is provided",
                "lease is provided",
                "duplicate key given in txn request",
                "invalid sort option",
                "invalid client api version",
                "too large lease TTL",
            ],
            new(EtcdErrorTreatment.Fail, "The request was malformed. Report this as a bug in Ordo.")
        ),
    ];

    public static EtcdError Classify(Status status)
    {
        foreach (var (texts, error) in Table)
        {
            if (texts.Any(text => HasText(status, text)))
            {
                return error;
            }
        }

        return status.StatusCode switch
        {
            StatusCode.DeadlineExceeded or StatusCode.Cancelled => Timeout,
            StatusCode.Unavailable or StatusCode.Unknown or StatusCode.Internal or StatusCode.Aborted => Outage,
            StatusCode.OutOfRange => MissingRevision,
            StatusCode.Unimplemented => WrongServer,
            _ => Unknown,
        };
    }

    public static EtcdErrorTreatment GetTreatment(RpcException failure) => Classify(failure.Status).Treatment;

    public static bool IsNoSpace(RpcException failure) => GetTreatment(failure) == EtcdErrorTreatment.WaitForSpace;

    public static bool IsPermissionDenied(RpcException failure) => HasText(failure.Status, PermissionDeniedText);

    /// <summary>Explains an error, and says what to do.</summary>
    public static string Describe(Status status, string keyPrefix)
    {
        var error = Classify(status);
        var advice = error.Advice.Replace(KeyPrefixPlaceholder, keyPrefix, StringComparison.Ordinal);
        var detail = status.Detail.Length > 0 ? status.Detail.TrimEnd('.') : status.StatusCode.ToString();
        return error.Treatment == EtcdErrorTreatment.WaitForSpace
            ? advice
            : $"etcd rejected a request: {detail}. {advice}";
    }

    private static bool HasText(Status status, string text) =>
        Sources.Any(source => status.Detail.StartsWith(source + text, StringComparison.Ordinal));
}

using Grpc.Core;
using Ordo.Server.Etcd;
using static Grpc.Core.StatusCode;
using static Ordo.Server.Etcd.EtcdErrorTreatment;

namespace Ordo.Server.Tests.Hosting;

public sealed class EtcdErrorTests
{
    /// <summary>Some errors have two rows, because their code depends on the version of etcd.</summary>
    [Theory]
    [InlineData(Unavailable, "etcdserver: no leader", Retry, "quorum")]
    [InlineData(FailedPrecondition, "etcdserver: not leader", Retry, "quorum")]
    [InlineData(Unavailable, "etcdserver: leader changed", Retry, "quorum")]
    [InlineData(Unavailable, "etcdserver: server stopped", Retry, "quorum")]
    [InlineData(Unavailable, "etcdserver: request timed out", Retry, "quorum")]
    [InlineData(Unavailable, "etcdserver: request timed out, possibly due to connection lost", Retry, "quorum")]
    [InlineData(Unavailable, "etcdserver: unhealthy cluster", Retry, "quorum")]
    [InlineData(FailedPrecondition, "etcdserver: lease already exists", Retry, "quorum")]
    [InlineData(Unavailable, "Error starting gRPC call. SocketException: Permission denied", Retry, "etcd:servers")]
    [InlineData(Unknown, "raft proposal dropped", Retry, "quorum")]
    [InlineData(ResourceExhausted, "etcdserver: too many requests", Retry, "overloaded")]
    [InlineData(Unknown, "etcdserver: too many requests", Retry, "overloaded")]
    [InlineData(Unauthenticated, "etcdserver: invalid auth token", Retry, "--auth-token")]
    [InlineData(InvalidArgument, "etcdserver: revision of auth store is old", Retry, "--auth-token")]
    [InlineData(Unknown, "auth: revision in header is old", Retry, "--auth-token")]
    [InlineData(Cancelled, "etcdserver: watch canceled", LeaveServer, "quorum")]
    [InlineData(Cancelled, "etcdserver: request canceled", LeaveServer, "quorum")]
    [InlineData(DeadlineExceeded, "etcdserver: context deadline exceeded", LeaveServer, "quorum")]
    [InlineData(Unavailable, "etcdserver: rpc not supported for learner", LeaveServer, "voters")]
    [InlineData(FailedPrecondition, "etcdserver: rpc not supported for learner", LeaveServer, "voters")]
    [InlineData(Unavailable, "etcdserver: not capable", LeaveServer, "has started")]
    [InlineData(FailedPrecondition, "etcdserver: not capable", LeaveServer, "has started")]
    [InlineData(FailedPrecondition, "etcdserver: authentication is not enabled", ReportAndRetry, "remove the setting")]
    [InlineData(InvalidArgument, "etcdserver: authentication failed, invalid user ID", ReportAndRetry, "password")]
    [InlineData(FailedPrecondition, "etcdserver: user name not found", ReportAndRetry, "password")]
    [InlineData(InvalidArgument, "etcdserver: user name is empty", ReportAndRetry, "prefix 'team/'")]
    [InlineData(PermissionDenied, "etcdserver: permission denied", ReportAndRetry, "prefix 'team/'")]
    [InlineData(Unknown, "auth: permission denied", ReportAndRetry, "prefix 'team/'")]
    [InlineData(InvalidArgument, "etcdserver: too many operations in txn request", ReportAndRetry, "--max-txn-ops")]
    [InlineData(Unimplemented, "Bad gRPC response. HTTP status code: 404", ReportAndRetry, "client ports")]
    [InlineData(ResourceExhausted, "etcdserver: mvcc: database space exceeded", WaitForSpace, "alarm disarm")]
    [InlineData(OutOfRange, "etcdserver: mvcc: required revision has been compacted", ReadAgain, "history")]
    [InlineData(OutOfRange, "etcdserver: mvcc: required revision is a future revision", ReadAgain, "history")]
    [InlineData(OutOfRange, "The log changed while it was being read.", ReadAgain, "history")]
    [InlineData(NotFound, "etcdserver: requested lease not found", ReplaceLease, "revokes")]
    [InlineData(InvalidArgument, "etcdserver: request is too large", Fail, "--max-request-bytes")]
    [InlineData(ResourceExhausted, "grpc: received message larger than max (9 vs. 8)", Fail, "--max-request-bytes")]
    [InlineData(DataLoss, "etcdserver: corrupt cluster", Fail, "CORRUPT alarm")]
    [InlineData(InvalidArgument, "etcdserver: key is not provided", Fail, "bug in Ordo")]
    [InlineData(InvalidArgument, "etcdserver: key not found", Fail, "bug in Ordo")]
    [InlineData(InvalidArgument, "etcdserver: value is provided", Fail, "bug in Ordo")]
    [InlineData(InvalidArgument, "etcdserver: lease is provided", Fail, "bug in Ordo")]
    [InlineData(InvalidArgument, "etcdserver: duplicate key given in txn request", Fail, "bug in Ordo")]
    [InlineData(InvalidArgument, "etcdserver: invalid sort option", Fail, "bug in Ordo")]
    [InlineData(InvalidArgument, "etcdserver: invalid client api version", Fail, "bug in Ordo")]
    [InlineData(OutOfRange, "etcdserver: too large lease TTL", Fail, "bug in Ordo")]
    internal void Error_has_its_treatment_and_advice(
        StatusCode code,
        string detail,
        EtcdErrorTreatment treatment,
        string advice
    )
    {
        var status = new Status(code, detail);
        Assert.Equal(treatment, EtcdError.Classify(status).Treatment);
        Assert.Contains(advice, EtcdError.Describe(status, "team/"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(FailedPrecondition)]
    [InlineData(InvalidArgument)]
    [InlineData(NotFound)]
    [InlineData(ResourceExhausted)]
    public void Unknown_error_is_quoted_and_retried_without_a_guess_about_its_cause(StatusCode code)
    {
        var status = new Status(code, "etcdserver: something new");
        Assert.Equal(ReportAndRetry, EtcdError.Classify(status).Treatment);
        Assert.Equal(
            "etcd rejected a request: etcdserver: something new. Ordo does not know this error. Look for its cause in "
                + "etcd's log.",
            EtcdError.Describe(status, "team/")
        );
    }
}

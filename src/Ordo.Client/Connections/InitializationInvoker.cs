using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Implements <see cref="IOrdoAdmin.InitializeClusterAsync"/>.</summary>
/// <remarks>
/// It opens its own connections, because the client's shared connection accepts only the members of a cluster.
/// </remarks>
internal sealed class InitializationInvoker(
    ReadInvoker invoker,
    IClientTransport transport,
    ClientSettings settings,
    CancellationToken closingToken
)
{
    /// <summary>Even the last request needs time to find out which members are missing.</summary>
    private const int MinWaitMs = 1000;

    /// <summary>Each request is short, because its error is the progress report.</summary>
    private const int MaxWaitMs = 3000;

    public async Task<Guid> InvokeAsync(IProgress<string>? progress, CancellationToken cancellationToken)
    {
        invoker.ThrowIfClosed();
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, closingToken);
        try
        {
            return await RetryAsync(progress, linkedSource.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException canceled)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new OrdoOutcomeUnknownException("The client was closed before the call completed.", canceled);
        }
    }

    private async Task<Guid> RetryAsync(IProgress<string>? progress, CancellationToken cancellationToken)
    {
        var deadline = invoker.DeadlineForNewCall;
        var attemptId = Guid.NewGuid();
        var outcome = default(WriteOutcome);
        var reportedReasons = new HashSet<string>();
        for (var retryCount = 0; ; retryCount++)
        {
            var failures = new Dictionary<Uri, MemberCallException>();
            string? reason = null;
            foreach (var endpoint in settings.Endpoints)
            {
                try
                {
                    return await SendAsync(endpoint, attemptId, deadline, cancellationToken).ConfigureAwait(false);
                }
                catch (MemberCallException failure)
                {
                    if (failure.ToRejectionOrNull() is { } rejection)
                    {
                        // A member recognizes the attempt ID, so "already initialized" is true of all attempts.
                        var isFinal = failure.ErrorCode == OrdoErrorCode.AlreadyInitialized;
                        throw isFinal ? rejection : outcome.ToException(rejection);
                    }

                    failures[endpoint] = failure;
                    if (!failure.IsTlsFailure)
                    {
                        outcome = outcome.AfterSending().AfterFailedCall(failure, hasSession: false);
                    }

                    if (failure.Problem is not null)
                    {
                        // One member's answer is enough, because that member has asked all others.
                        reason = failure.Message;
                        break;
                    }
                }
            }

            reason ??= InitialConnection.DescribeFailures(settings.Endpoints, failures);
            var isPermanent =
                transport.ShutdownReason is not null || failures.Values.All(failure => failure.IsTlsFailure);
            if (isPermanent || invoker.GetRemainingTime(deadline) == TimeSpan.Zero)
            {
                throw outcome.MayHaveTakenEffect
                    ? new OrdoOutcomeUnknownException($"{reason} It is safe to repeat the initialization.")
                    : new OrdoUnavailableException(
                        $"The cluster was not initialized. {reason} Try again when all members are available."
                    );
            }

            if (reportedReasons.Add(reason))
            {
                progress?.Report(reason);
            }

            await invoker.DelayBeforeRetryAsync(retryCount, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<Guid> SendAsync(
        Uri endpoint,
        Guid attemptId,
        TimeSpan deadline,
        CancellationToken cancellationToken
    )
    {
        var waitMs = Math.Clamp(invoker.GetRemainingTime(deadline).TotalMilliseconds, MinWaitMs, MaxWaitMs);
        var wait = TimeSpan.FromMilliseconds(waitMs);
        using var channel = new MemberChannel(transport.Connect(endpoint), settings.Clock);
        var reply = await channel
            .CallUnaryAsync(
                static (member, request, options) => member.Cluster.InitializeClusterAsync(request, options),
                new InitializeClusterRequest { AttemptId = attemptId.ToString(), Wait = wait.ToProto() },
                settings.ConnectTimeout + wait,
                cancellationToken
            )
            .ConfigureAwait(false);
        return Guid.Parse(reply.Id);
    }
}

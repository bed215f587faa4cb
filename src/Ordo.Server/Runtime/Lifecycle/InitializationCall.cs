using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>
/// Passes one request to initialize the cluster to <see cref="LifecycleMachine"/>, and then waits until the new cluster
/// serves requests.
/// </summary>
internal sealed class InitializationCall(MemberHost host, LifecycleDriver lifecycleDriver, Instant deadline)
{
    private static readonly TimeSpan ReadRetryDelay = TimeSpan.FromMilliseconds(50);

    private TimeSpan RemainingTime => TimeSpan.FromTicks(Math.Max(0, (deadline - host.Clock.GetInstant()).Ticks));

    public async Task<InitializationResult> RunAsync(Guid attemptId, CancellationToken cancellationToken)
    {
        var result = await DecideAsync(attemptId, cancellationToken);
        if (
            result.Outcome != InitializationOutcome.Initialized
            || await WaitUntilServingAsync().WaitAsync(cancellationToken)
        )
        {
            return result;
        }

        return result with
        {
            Outcome = InitializationOutcome.OutcomeUnknown,
            Message =
                $"Cluster {result.ClusterId} has been created, but does not serve requests yet. "
                + "If that lasts, check 'ordo cluster status'.",
        };
    }

    private async Task<InitializationResult> DecideAsync(Guid attemptId, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var result = new TaskCompletionSource<InitializationResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        var request = new InitializationRequest(attemptId, deadline, result.SetResult);
        lifecycleDriver.Update(now => lifecycleDriver.Lifecycle.Initialize(request, now));
        try
        {
            return await result.Task.WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // An abandoned request must not create a cluster when the missing members start later.
            lifecycleDriver.Update(_ => lifecycleDriver.Lifecycle.CancelInitialization(request));
            throw;
        }
    }

    /// <summary>Returns whether the cluster serves requests before the deadline.</summary>
    private async Task<bool> WaitUntilServingAsync()
    {
        Task startedOrStopped = Task.WhenAny(host.StartupFinishedTask, host.StopReasonTask);
        await startedOrStopped
            .WaitAsync(RemainingTime, host.Clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while ((await host.ReadAsync(_ => true, local: false, RemainingTime)).Failure is not null)
        {
            if (RemainingTime == TimeSpan.Zero || host.StopReasonTask.IsCompleted)
            {
                return false;
            }

            await Task.Delay(ReadRetryDelay, host.Clock);
        }

        return true;
    }
}

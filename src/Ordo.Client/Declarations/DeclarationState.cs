namespace Ordo.Client.Declarations;

/// <summary>Tracks whether the cluster has confirmed one declaration.</summary>
internal sealed class DeclarationState(Declaration declaration)
{
    /// <summary>Completes when the cluster first confirms or rejects the declaration.</summary>
    private readonly TaskCompletionSource _decided = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isConfirmed;
    private volatile OrdoException? _lastFailure;

    public Declaration Declaration => declaration;

    /// <summary>Whether the cluster has had the declared definition. Once true, it stays true.</summary>
    public bool IsConfirmed => _isConfirmed;

    public void Confirm()
    {
        _isConfirmed = true;
        _decided.TrySetResult();
    }

    public void RecordFailure(OrdoException failure)
    {
        _lastFailure = failure;
        if (failure is OrdoRejectedException)
        {
            _decided.TrySetResult();
        }
    }

    /// <summary>Waits for the cluster's decision, the timeout or a cancellation, and does not throw.</summary>
    public async Task WaitAsync(TimeSpan timeout, TimeProvider clock, CancellationToken cancellationToken) =>
        await _decided
            .Task.WaitAsync(timeout, clock, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Returns why the sequence or topic cannot be used, or null if the declaration is confirmed.</summary>
    public OrdoException? GetFailure()
    {
        if (_isConfirmed)
        {
            return null;
        }

        var subject = $"the declaration of the {declaration.Kind} '{declaration.Name}'";
        var failure = _lastFailure;
        if (failure is OrdoRejectedException rejection)
        {
            // The cluster's own code describes the declaration. It would mislead the caller of a valid request.
            return new OrdoRejectedException(
                OrdoErrorCode.Rejected,
                $"The cluster rejected {subject}. {rejection.Message}",
                rejection
            );
        }

        var cause =
            failure is OrdoUnavailableException ? failure.Message : "Check that a quorum of members is running.";
        return new OrdoUnavailableException($"The cluster has not confirmed {subject} yet. {cause}");
    }
}

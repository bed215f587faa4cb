namespace Ordo.Client;

/// <summary>The call was canceled after its request was sent, so the request may still take effect.</summary>
/// <remarks>
/// The client keeps waiting until the timeout of the call, and reports the result in <see cref="Outcome"/>. To get the
/// value, catch <see cref="OrdoCanceledException{TResult}"/>.
/// </remarks>
/// <param name="outcome">See <see cref="Outcome"/>.</param>
/// <param name="cancellationToken">The token that was canceled.</param>
public abstract class OrdoCanceledException(Task outcome, CancellationToken cancellationToken)
    : OperationCanceledException(
        "The call was canceled after its request was sent, so the request may still take effect. Await the "
            + "Outcome property of this exception to get the result.",
        cancellationToken
    )
{
    /// <summary>Gets a task that completes with the request. You do not have to await it.</summary>
    /// <remarks>
    /// The task fails with <see cref="OrdoUnavailableException"/> or <see cref="OrdoRejectedException"/> if the request
    /// had no effect, and with <see cref="OrdoOutcomeUnknownException"/> if no result arrived.
    /// </remarks>
    public Task Outcome { get; } = outcome;
}

/// <summary>A cancellation that provides the eventual result of the call.</summary>
/// <typeparam name="TResult">What the call returns, such as <c>long</c> for <c>NextAsync</c>.</typeparam>
/// <param name="outcome">See <see cref="Outcome"/>.</param>
/// <param name="cancellationToken">The token that was canceled.</param>
public sealed class OrdoCanceledException<TResult>(Task<TResult> outcome, CancellationToken cancellationToken)
    : OrdoCanceledException(outcome, cancellationToken)
{
    /// <inheritdoc cref="OrdoCanceledException.Outcome"/>
    public new Task<TResult> Outcome => (Task<TResult>)base.Outcome;
}

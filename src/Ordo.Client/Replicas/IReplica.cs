namespace Ordo.Client;

/// <summary>
/// A state of your own that is the same in every process: it says how a command changes it, and that is all.
/// </summary>
/// <remarks>
/// The same command must do the same everywhere: no clock, no chance, no input or output. What is not to happen is a
/// result, not an exception: a command whose <see cref="Apply"/> throws stops every replica until somebody skips it
/// (<see cref="ITopic.SkipAsync"/>).
/// </remarks>
/// <typeparam name="TCommand">What can be submitted; it travels as JSON.</typeparam>
/// <typeparam name="TResult">What the submitter gets back.</typeparam>
public interface IReplicated<in TCommand, out TResult>
{
    /// <summary>
    /// Changes the state. It is called once for each command, in one order everywhere, and never during a read.
    /// </summary>
    TResult Apply(TCommand command);
}

/// <summary>This process's copy of a state that changes in the same order in every process.</summary>
/// <typeparam name="TState">
/// The state: an <see cref="IReplicated{TCommand, TResult}"/> that JSON can save and load.
/// </typeparam>
public interface IReplica<out TState> : IAsyncDisposable
{
    /// <summary>The topic that the commands travel on; its messages are the history of the state.</summary>
    ITopic Topic { get; }

    /// <summary>The offset of the last command that this copy has applied; 0 when there was none.</summary>
    long Offset { get; }

    /// <summary>
    /// Reads from this process's memory, between two commands. It may lag behind: see <see cref="SyncAsync"/>.
    /// </summary>
    /// <param name="read">Must be quick, change nothing and give back no part of the state that changes.</param>
    /// <exception cref="OrdoNotDoneException">The replica has not joined yet.</exception>
    TResult Read<TResult>(Func<TState, TResult> read);

    /// <summary>Waits until this copy covers everything that was acknowledged anywhere before the call.</summary>
    /// <exception cref="OrdoNotDoneException">
    /// No member answered in time, or the replica stands still at a command.
    /// </exception>
    Task SyncAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// See <see cref="ReplicaExtensions.SubmitAsync"/>, which finds the types by itself.
    /// </summary>
    /// <inheritdoc cref="ReplicaExtensions.SubmitAsync" path="/exception"/>
    Task<TResult> SubmitAsync<TCommand, TResult>(TCommand command, CancellationToken cancellationToken = default);
}

/// <summary>How to change a replicated state, and how to join one.</summary>
public static class ReplicaExtensions
{
    /// <summary>
    /// Has a command applied in every process, in one order, and gives back what applying it here returned.
    /// </summary>
    /// <exception cref="OrdoNotDoneException">It was not applied anywhere, and never will be.</exception>
    /// <exception cref="OrdoUnknownException">
    /// It may have been applied, or may still be: the outcome was not seen in time.
    /// </exception>
    public static Task<TResult> SubmitAsync<TCommand, TResult>(
        this IReplica<IReplicated<TCommand, TResult>> replica,
        TCommand command,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(replica);
        return replica.SubmitAsync<TCommand, TResult>(command, cancellationToken);
    }

    /// <summary>
    /// Joins the state that a topic replicates: loads what there is, and keeps up from then on until it is disposed.
    /// </summary>
    /// <remarks>In a program with dependency injection <c>AddReplica</c> does it at the start.</remarks>
    /// <param name="topic">The topic of its own that the state has; it is created when there is none.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <param name="cancellationToken">Ends the wait for the state of now.</param>
    /// <exception cref="ArgumentException">
    /// The state is no <see cref="IReplicated{TCommand, TResult}"/>, or several.
    /// </exception>
    public static async Task<IReplica<TState>> JoinAsync<TState>(
        this ITopic topic,
        ReplicaOptions? options = null,
        CancellationToken cancellationToken = default
    )
        where TState : class, new()
    {
        ArgumentNullException.ThrowIfNull(topic);
        var replica = new Replica<TState>(topic, options ?? new ReplicaOptions());
        try
        {
            await replica.JoinAsync(cancellationToken).ConfigureAwait(false);
            return replica;
        }
        catch
        {
            await replica.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}

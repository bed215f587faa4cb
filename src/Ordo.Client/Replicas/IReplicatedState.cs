namespace Ordo.Client;

/// <summary>
/// An application's state that is replicated by applying the same commands in the same order in every process.
/// </summary>
/// <remarks>
/// <see cref="Apply"/> must be deterministic, so it must not use a clock, random numbers, I/O, the current culture or
/// the local time zone. To reject a command, return a result that says so. An exception stops every replica at that
/// command, until you deploy a fix or skip the command with <see cref="ITopic.SkipAsync"/>.
/// </remarks>
/// <typeparam name="TCommand">The type of the commands, which are serialized as JSON.</typeparam>
/// <typeparam name="TResult">The type of the result that the submitter of a command receives.</typeparam>
/// <example>
/// <code>
/// public sealed class Counter : IReplicatedState&lt;int, long&gt;
/// {
///     public long Total { get; private set; }
///     public long Apply(int amount) => Total += amount;
/// }
/// </code>
/// </example>
public interface IReplicatedState<in TCommand, out TResult>
{
    /// <summary>
    /// Applies a command. The replica calls this method once for each command, in order, and never during a read.
    /// </summary>
    /// <param name="command">A deserialized copy of the submitted command.</param>
    /// <returns>The result for the submitter.</returns>
    TResult Apply(TCommand command);
}

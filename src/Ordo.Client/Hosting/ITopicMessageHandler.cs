namespace Ordo.Client;

/// <summary>Processes the messages of a consumer that was registered with <c>AddOrdoConsumer</c>.</summary>
/// <remarks>Each call has its own scope. Inject <see cref="IHeldLock"/> to fence the handler's writes.</remarks>
public interface ITopicMessageHandler
{
    /// <summary>Processes one message. The same message can be delivered again, for example after a crash.</summary>
    /// <param name="message">The message. Its topic ID and offset identify a repeated delivery.</param>
    /// <param name="cancellationToken">Canceled when the consumer's lock is lost or the host stops.</param>
    /// <returns>A task whose success acknowledges the message. Throw an exception to get the message again.</returns>
    Task HandleAsync(TopicMessage message, CancellationToken cancellationToken);
}

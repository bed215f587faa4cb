using Ordo.Client;

namespace Ordo.Server.Tests;

internal static class TestConsumers
{
    /// <summary>Consumes until the handler fails at the message with a given number. Returns all messages.</summary>
    public static async Task<List<TopicMessage>> FailAtMessageAsync(this ITopicConsumer consumer, int number)
    {
        List<TopicMessage> messages = [];
        await Assert.ThrowsAsync<EndOfStreamException>(() =>
            consumer.ConsumeAsync(HandleAsync, TestContext.Current.CancellationToken)
        );
        return messages;

        Task HandleAsync(TopicMessage message, CancellationToken cancellationToken)
        {
            messages.Add(message);
            return messages.Count < number ? Task.CompletedTask : throw new EndOfStreamException();
        }
    }
}

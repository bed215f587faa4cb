using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>A message as a consumer receives it.</summary>
/// <param name="TopicId">The ID of the topic in which the message has its offset.</param>
public sealed record Delivery(StoredMessage Message, ulong TopicId, AckId AckId);

/// <summary>The stored messages that a consumer reads next. It is immutable, so any thread may use it.</summary>
/// <param name="Page">The messages or the reason why they cannot be read, or null at the end of the topic.</param>
/// <param name="IsReplay">Whether the page is from a dead-letter topic, which other consumers may share.</param>
public sealed record ConsumerPage(ConsumerDescription Consumer, ulong Epoch, TopicPage? Page, bool IsReplay)
{
    /// <summary>Returns the messages that are meant for the consumer.</summary>
    /// <returns>
    /// The messages, and the ID that acknowledges all of them. The ID also covers the dead letters of others, so there
    /// can be an ID without any message. It is null if there is nothing to acknowledge.
    /// </returns>
    public (IReadOnlyList<Delivery> Deliveries, AckId? AckId) SelectDeliveries(int limit)
    {
        if (Page is not { Messages: [.., var last] })
        {
            return ([], null);
        }

        var deliveries = Page.Messages.Select(ToDelivery).OfType<Delivery>().Take(limit).ToList();
        return (deliveries, deliveries.Count == limit ? deliveries[^1].AckId : new AckId(Epoch, last.Offset));
    }

    private Delivery? ToDelivery(StoredMessage message)
    {
        var delivery = new Delivery(message, Page!.TopicId, new AckId(Epoch, message.Offset));
        return IsReplay ? DeadLetterHeaders.RemoveFrom(delivery, Consumer.TopicName, Consumer.Name) : delivery;
    }
}

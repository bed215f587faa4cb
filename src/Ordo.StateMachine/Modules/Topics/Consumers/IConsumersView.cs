using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Read-only access to the consumers of topics.</summary>
/// <remarks>Describing a lagging consumer reads a message, and can throw <see cref="HistoryReadException"/>.</remarks>
public interface IConsumersView
{
    ConsumerDescription? Find(string topicName, string name);

    /// <summary>
    /// Returns the consumers of a topic whose names follow <paramref name="after"/>, in ordinal order.
    /// </summary>
    IEnumerable<ConsumerDescription> EnumerateAfter(string topicName, string after);

    /// <summary>Works like <see cref="EnumerateAfter"/>, and continues with all following topics.</summary>
    IEnumerable<ConsumerDescription> EnumerateAll(string topicName = "", string after = "");

    /// <summary>
    /// Reads what a consumer has not acknowledged. Replayed dead letters come before the messages of its own topic.
    /// Returns null if there is no such consumer.
    /// </summary>
    /// <param name="after">
    /// Omits the messages up to this one. It is ignored if the consumer has been moved since.
    /// </param>
    ConsumerPage? Fetch(string topicName, string name, AckId? after = null, int limit = TopicRules.MaxPageMessages);
}

/// <summary>Adds the consumers to <see cref="IStateView"/>.</summary>
public static class ConsumersViewExtensions
{
    extension(IStateView state)
    {
        public IConsumersView Consumers => state.GetView<IConsumersView>();
    }
}

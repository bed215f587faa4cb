namespace Ordo.Client.Hosting;

/// <summary>The arguments of one call of <c>AddOrdoConsumer</c>.</summary>
internal sealed record TopicConsumerRegistration(
    string Topic,
    string Name,
    Type HandlerType,
    TopicConsumerOptions Options,
    string? ServiceKey
)
{
    /// <summary>The consumer's name has no colon, so different consumers cannot have the same lock.</summary>
    public string LockName => ConsumerLock.GetName(Topic, Name);

    public static void CheckArguments(string topic, string name, TopicConsumerOptions options)
    {
        ClientLimits.CheckName(topic, "topic");
        ClientLimits.CheckName(name, "consumer");
        if (name.Contains(':', StringComparison.Ordinal))
        {
            throw new ArgumentException($"Invalid name '{name}' for a hosted consumer. Do not use ':'.", nameof(name));
        }

        if (options.DeadLetterTopic is { } deadLetterTopic)
        {
            ClientLimits.CheckName(deadLetterTopic, "dead-letter topic");
        }

        if (FindError(topic, options) is { } error)
        {
            throw new ArgumentException(error, nameof(options));
        }
    }

    private static string? FindError(string topic, TopicConsumerOptions options) =>
        options switch
        {
            { Lock: not { MaxHolders: 1 } } => "A consumer is active in only one process. Set MaxHolders to 1.",
            { DeadLetterAfterAttempts: < 1 } =>
                $"Invalid DeadLetterAfterAttempts {options.DeadLetterAfterAttempts}. Use at least 1.",
            { RetryDelay.Ticks: <= 0 } => $"Invalid RetryDelay {options.RetryDelay}. Use a positive delay.",
            { MaxRetryDelay: var max } when max < options.RetryDelay || max > TimeSpan.FromDays(1) =>
                $"Invalid MaxRetryDelay {max}. Use {options.RetryDelay} (the RetryDelay) to 1 day.",
            _ when options.DeadLetterTopic == topic =>
                $"The topic '{topic}' cannot be its own dead-letter topic. Use another topic.",
            _ => null,
        };
}

using System.Diagnostics;

namespace Ordo.StateMachine;

/// <summary>Describes the administrative commands of topics. See <see cref="StateModule.DescribeChange"/>.</summary>
internal static class TopicAudit
{
    public static AuditRecord? Describe(TopicCommand command)
    {
        var name = command.TopicName;
        return command switch
        {
            CreateTopicCommand create => AuditRecord.Create(
                "topic.create",
                name,
                ("maxMessages", create.Retention.MaxMessages),
                ("maxBytes", create.Retention.MaxBytes),
                ("maxAgeMs", create.Retention.MaxAgeMs),
                ("keyRetentionMs", create.KeyRetentionMs)
            ),
            UpdateRetentionCommand update => AuditRecord.Create(
                "topic.update",
                name,
                ("maxMessages", update.MaxMessages),
                ("maxBytes", update.MaxBytes),
                ("maxAgeMs", update.MaxAgeMs),
                ("keyRetentionMs", update.KeyRetentionMs)
            ),
            ExpireTopicKeysCommand => AuditRecord.Create("topic.expire-keys", name),
            DeleteTopicCommand => AuditRecord.Create("topic.delete", name),
            TrimTopicCommand trim => AuditRecord.Create("topic.trim", name, ("before", trim.BeforeOffset)),
            MoveConsumerCommand move => AuditRecord.Create(
                "consumer.update",
                name,
                ("consumer", move.ConsumerName),
                DescribeStart(move.Start)
            ),
            DeleteConsumerCommand delete => AuditRecord.Create(
                "consumer.delete",
                name,
                ("consumer", delete.ConsumerName)
            ),
            ReplayDeadLettersCommand replay => AuditRecord.Create(
                "consumer.replay",
                name,
                ("consumer", replay.ConsumerName),
                ("from", replay.FromOffset)
            ),
            _ => null,
        };
    }

    private static (string, object?) DescribeStart(TopicStart start) =>
        start switch
        {
            TopicStart.At at => ("offset", at.Cursor.NextOffset),
            TopicStart.Last last => ("last", last.Count),
            TopicStart.Since since => ("sinceMs", since.UnixMs),
            _ => throw new UnreachableException(),
        };
}

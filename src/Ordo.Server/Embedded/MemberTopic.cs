using System.Runtime.CompilerServices;
using Ordo.Client;
using Ordo.StateMachine;
using TopicCheckpoint = Ordo.Client.TopicCheckpoint;
using TopicLimits = Ordo.Client.TopicLimits;
using TopicPlace = Ordo.Client.TopicPlace;

namespace Ordo.Server.Embedded;

/// <summary>A topic of a member in the same process.</summary>
internal sealed class MemberTopic(MemberCalls calls, string name, bool mustExist) : ITopic, IReplicaOwner
{
    public string Name => name;

    public ReplicaRegistry Replicas => calls.Replicas;

    public ValueTask<long> PublishAsync(
        ReadOnlyMemory<byte> data,
        string type = "",
        string? key = null,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckMessage(data, type);
        return calls.NextAsync(
            CommandFor([Taken(data, type)], key),
            static (in result) => result.First,
            cancellationToken
        );
    }

    public ValueTask<IdRange> PublishAsync(
        IReadOnlyList<NewMessage> messages,
        string? key = null,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckMessages(messages);
        return calls.NextAsync(
            CommandFor([.. messages.Select(static message => Taken(message.Data, message.Type))], key),
            static (in result) => Shown.Ids(result),
            cancellationToken
        );
    }

    public async IAsyncEnumerable<TopicMessage> ReadAsync(
        TopicPlace from = default,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        Limits.CheckOffset(from.Next, least: 0);
        var cursor = new StateMachine.TopicPlace(from.Topic, from.Next);
        await foreach (var page in calls.ReadTopicAsync(name, cursor, waitsForTopic: !mustExist, cancellationToken))
        {
            Shown.ThrowUnlessMessages(page, name);
            foreach (var message in page.Messages)
            {
                yield return new TopicMessage(
                    message.Offset,
                    message.Data,
                    message.Type,
                    DateTimeOffset.FromUnixTimeMilliseconds(message.TimeMs),
                    page.Topic
                )
                {
                    Skipped = message.Skipped,
                };
            }
        }
    }

    public Task<TopicInfo> CreateAsync(TopicLimits? limits = null, CancellationToken cancellationToken = default) =>
        SetAsync(limits ?? new TopicLimits(), change: false, cancellationToken);

    public Task<TopicInfo> SetLimitsAsync(TopicLimits limits, CancellationToken cancellationToken = default) =>
        SetAsync(limits, change: true, cancellationToken);

    public Task<TopicInfo?> GetAsync(
        ReadLevel read = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    ) =>
        calls.ReadAsync(
            state => state.Topics.Find(name) is { } found ? Shown.Of(found) : null,
            read,
            cancellationToken
        );

    public async Task<bool> RemoveAsync(CancellationToken cancellationToken = default) =>
        (await calls.ChangeAsync(new RemoveTopicCommand(name), repeatable: false, cancellationToken)).Status
        != CommandStatus.NotFound;

    public Task MoveReaderAsync(
        string reader,
        TopicPlace next,
        bool back = false,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckName(reader, "reader");
        Limits.CheckOffset(next.Next, least: 0);
        return calls.ChangeAsync(
            new MoveReaderCommand(name, reader, next.Next, back, next.Topic),
            repeatable: true,
            cancellationToken
        );
    }

    public Task SkipAsync(long offset, ulong topicId, CancellationToken cancellationToken = default)
    {
        Limits.CheckOffset(offset, least: 1);
        return calls.ChangeAsync(new SkipMessageCommand(name, offset, topicId), repeatable: true, cancellationToken);
    }

    public async Task CheckpointAsync(TopicCheckpoint checkpoint, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(checkpoint);
        var (offset, state, topicId) = checkpoint;
        Limits.CheckOffset(offset, least: 1);
        Limits.CheckState(state);
        var upload = (ulong)Random.Shared.NextInt64();
        var part = 0;
        for (var at = 0; at < state.Length || part == 0; at += Limits.PartBytes)
        {
            var bytes = state[at..Math.Min(state.Length, at + Limits.PartBytes)];
            await calls.ChangeAsync(
                new CheckpointPartCommand(name, upload, part++, bytes),
                repeatable: false,
                cancellationToken
            );
        }

        await calls.ChangeAsync(
            new SealCheckpointCommand(name, upload, part, offset, topicId),
            repeatable: false,
            cancellationToken
        );
    }

    public async Task<TopicCheckpoint?> GetCheckpointAsync(CancellationToken cancellationToken = default) =>
        await calls.ReadAsync(state => state.Topics.FindCheckpoint(name), ReadLevel.Linearizable, cancellationToken)
            is { } found
            ? new TopicCheckpoint(found.Offset, Shown.Whole(found.Parts), found.Topic)
            : null;

    private static MessageContent Taken(ReadOnlyMemory<byte> data, string type) => new(data.ToArray(), type);

    private PublishCommand CommandFor(MessageContent[] messages, string? key)
    {
        Limits.CheckKey(key);
        return new PublishCommand(name, messages, !mustExist, key);
    }

    private async Task<TopicInfo> SetAsync(TopicLimits limits, bool change, CancellationToken cancellation)
    {
        var asked = new StateMachine.TopicLimits(
            limits.MaxMessages ?? 0,
            limits.MaxBytes ?? 0,
            (long)(limits.MaxAge?.TotalMilliseconds ?? 0),
            limits.OnlyCovered
        );
        await calls.ChangeAsync(new SetTopicCommand(name, asked, change), repeatable: true, cancellation);
        return await GetAsync(ReadLevel.Local, cancellation)
            ?? throw new OrdoRefusedException(OrdoRefusal.UnknownTopic, $"The topic '{name}' was removed at once.");
    }
}

using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The fields of a command on a topic, read in place. Each kind of command sets its own; the others are empty.
/// </summary>
internal ref struct TopicRequest
{
    public ReadOnlySpan<byte> Name { get; private set; }

    /// <summary>Of a publication; empty when there is none.</summary>
    public ReadOnlySpan<byte> Key { get; private set; }

    /// <summary>Whether a publication creates the topic, a setting changes it, or a reader may go back.</summary>
    public bool Flag { get; private set; }

    /// <summary>How many messages there are, or which part of a checkpoint, or how many parts.</summary>
    public int Count { get; private set; }

    /// <summary>
    /// The messages one behind the other (<see cref="ReadMessage"/>), or the bytes of a checkpoint's part.
    /// </summary>
    public ReadOnlySpan<byte> Content { get; private set; }

    public ReadOnlySpan<byte> Reader { get; private set; }

    public long Offset { get; private set; }

    /// <summary>The topic that the offset is of; 0 for whichever has the name.</summary>
    public ulong Id { get; private set; }

    public ulong Upload { get; private set; }

    public TopicLimits Limits { get; private set; }

    /// <summary>
    /// Reads the fields of a command of this kind; the reader fails when they break a rule, and for any other kind.
    /// </summary>
    public static TopicRequest Read(CommandKind kind, scoped ref ByteReader reader)
    {
        var request = new TopicRequest { Name = reader.Blob() };
        var isGood =
            SequenceName.IsValid(request.Name)
            && kind switch
            {
                CommandKind.Publish => request.ReadPublication(ref reader),
                CommandKind.SetTopic => request.ReadLimits(ref reader),
                CommandKind.RemoveTopic => true,
                CommandKind.MoveReader => request.ReadPlace(ref reader),
                CommandKind.SkipMessage => request.ReadOffset(ref reader),
                CommandKind.CheckpointPart => request.ReadPart(ref reader),
                CommandKind.SealCheckpoint => request.ReadSeal(ref reader),
                _ => false,
            };
        if (!isGood)
        {
            reader.Fail();
        }

        return request;
    }

    /// <summary>Reads one message of a publication's <see cref="Content"/>.</summary>
    public static void ReadMessage(
        scoped ref ByteReader reader,
        out ReadOnlySpan<byte> type,
        out ReadOnlySpan<byte> data
    )
    {
        type = reader.Blob();
        data = reader.Blob();
        if (!TopicRules.IsType(type) || data.Length > TopicRules.MaxMessageBytes)
        {
            reader.Fail();
        }
    }

    public readonly Command ToCommand(CommandKind kind)
    {
        var name = Encoding.ASCII.GetString(Name);
        return kind switch
        {
            CommandKind.Publish => new PublishCommand(
                name,
                Messages(),
                Flag,
                Key.IsEmpty ? null : Encoding.ASCII.GetString(Key)
            ),
            CommandKind.SetTopic => new SetTopicCommand(name, Limits, Flag),
            CommandKind.RemoveTopic => new RemoveTopicCommand(name),
            CommandKind.MoveReader => new MoveReaderCommand(name, Encoding.ASCII.GetString(Reader), Offset, Flag, Id),
            CommandKind.SkipMessage => new SkipMessageCommand(name, Offset, Id),
            CommandKind.CheckpointPart => new CheckpointPartCommand(name, Upload, Count, Content.ToArray()),
            _ => new SealCheckpointCommand(name, Upload, Count, Offset, Id),
        };
    }

    private readonly MessageContent[] Messages()
    {
        var messages = new MessageContent[Count];
        var reader = new ByteReader(Content);
        foreach (ref var message in messages.AsSpan())
        {
            ReadMessage(ref reader, out var type, out var data);
            message = new MessageContent(data.ToArray(), Encoding.ASCII.GetString(type));
        }

        return messages;
    }

    private bool ReadPublication(scoped ref ByteReader reader)
    {
        Flag = reader.Bool();
        Key = reader.Blob();
        Count = reader.Count(TopicRules.MaxBatch);
        Content = reader.Raw(reader.Remaining);
        var messages = new ByteReader(Content);
        for (var left = Count; left > 0; left--)
        {
            ReadMessage(ref messages, out _, out _);
        }

        return Count > 0 && messages.IsComplete && (Key.IsEmpty || RequestKey.IsValid(Key));
    }

    private bool ReadLimits(scoped ref ByteReader reader)
    {
        Flag = reader.Bool();
        Limits = new TopicLimits((long)reader.Var(), (long)reader.Var(), (long)reader.Var(), reader.Bool());
        return Limits.Check() is null;
    }

    private bool ReadPlace(scoped ref ByteReader reader)
    {
        Reader = reader.Blob();
        Offset = (long)reader.Var();
        Flag = reader.Bool();
        Id = reader.Var();
        return SequenceName.IsValid(Reader) && Offset >= 0;
    }

    private bool ReadOffset(scoped ref ByteReader reader)
    {
        Offset = (long)reader.Var();
        Id = reader.Var();
        return Offset > 0;
    }

    private bool ReadPart(scoped ref ByteReader reader)
    {
        Upload = reader.UInt64();
        Count = reader.Count(int.MaxValue);
        Content = reader.Blob();
        return Content.Length <= TopicRules.MaxPartBytes;
    }

    private bool ReadSeal(scoped ref ByteReader reader)
    {
        Upload = reader.UInt64();
        Count = reader.Count(int.MaxValue);
        return ReadOffset(ref reader);
    }
}

using System;
using System.Diagnostics;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// An encoded command, read in place so that applying allocates nothing. This is the one decoder of commands.
/// </summary>
internal readonly ref struct EncodedCommand
{
    public CommandHeader Header { get; private init; }

    public CommandKind Kind { get; private init; }

    /// <summary>Kind and fields as they stand in the entry: what was asked, without who asked and when.</summary>
    public ReadOnlySpan<byte> Body { get; private init; }

    /// <summary>The place of its feature in the state.</summary>
    public int FeatureModuleIndex => (int)Kind >> 4;

    public ByteReader FieldReader => new(Body[1..]);

    /// <summary>The sequence or topic that the command is about, or empty if it is about the whole cluster.</summary>
    /// <remarks>The commands of sequences (0), topics (3) and registers (5) all begin with this name.</remarks>
    public ReadOnlySpan<byte> SequenceOrTopicName =>
        FeatureModuleIndex is 0 or 3 or 5 ? FieldReader.ReadLengthPrefixedBytes() : default;

    /// <summary>Reads a whole entry; false when anything in it is malformed, out of its limits or left over.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out EncodedCommand command)
    {
        var reader = new ByteReader(bytes);
        var header = CommandHeader.Read(ref reader);
        command = new EncodedCommand
        {
            Header = header,
            Body = bytes[reader.Position..],
            Kind = (CommandKind)reader.ReadByte(),
        };
        switch (command.FeatureModuleIndex)
        {
            case 0:
                SequenceCommandFields.Read(command.Kind, ref reader);
                break;
            case 1:
                SessionCommandReader.ReadSessionId(command.Kind, ref reader);
                break;
            case 2 when command.Kind == CommandKind.RaiseFeatureLevel:
                FeatureLevel.ReadLevel(ref reader);
                break;
            case 3:
                TopicCommandFields.Read(command.Kind, ref reader);
                break;
            case 4:
                SetAccessCommand.Read(command.Kind, ref reader);
                break;
            case 5 when command.Kind == CommandKind.IssueNumbers:
                IssueNumbersCommandFields.Read(ref reader);
                break;
            case 5 when command.Kind == CommandKind.ReleaseRegisterFence:
                ReleaseFenceCommand.ReadWithLastUsedNumbers(ref reader);
                break;
            case 5:
                RegisterCommand.Read(command.Kind, ref reader);
                break;
            case 6 when command.Kind == CommandKind.SetQuotas:
                SetQuotasCommand.Read(ref reader);
                break;
            default:
                reader.MarkFailed();
                break;
        }

        var isFirstLevel = FeatureLevel.GetRequiredLevel(command.Kind) == FeatureLevel.Initial;
        return reader.IsFullyConsumed
            && header.WallClockMs.HasValue != isFirstLevel
            && bytes.Length <= CommandCodec.MaxCommandBytes;
    }

    public Command ToCommand()
    {
        var fields = FieldReader;
        return FeatureModuleIndex switch
        {
            0 => SequenceCommandFields.Read(Kind, ref fields).ToCommand(Kind),
            1 => SessionCommandReader.ReadSessionId(Kind, ref fields) is > 0 and var sessionId
                ? new CloseSessionCommand(sessionId)
                : new OpenSessionCommand(),
            2 => new RaiseFeatureLevelCommand(FeatureLevel.ReadLevel(ref fields)),
            3 => TopicCommandFields.Read(Kind, ref fields).ToCommand(Kind),
            4 => SetAccessCommand.Read(Kind, ref fields),
            5 => Kind switch
            {
                CommandKind.IssueNumbers => IssueNumbersCommandFields.Read(ref fields).ToCommand(),
                CommandKind.ReleaseRegisterFence => ReleaseFenceCommand.ReadWithLastUsedNumbers(ref fields),
                _ => RegisterCommand.Read(Kind, ref fields),
            },
            6 => SetQuotasCommand.Read(ref fields),
            _ => throw new UnreachableException(),
        };
    }
}

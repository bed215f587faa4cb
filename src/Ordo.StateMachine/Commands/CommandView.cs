using System;
using System.Diagnostics;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// An encoded command, read in place so that applying allocates nothing. This is the one decoder of commands.
/// </summary>
internal readonly ref struct CommandView
{
    public EnvelopeHead Head { get; private init; }

    public CommandKind Kind { get; private init; }

    /// <summary>Kind and fields as they stand in the entry: what was asked, without who asked and when.</summary>
    public ReadOnlySpan<byte> Body { get; private init; }

    /// <summary>The place of its feature in the state.</summary>
    public int Feature => (int)Kind >> 4;

    public ByteReader Fields => new(Body[1..]);

    /// <summary>The sequence or topic that the command is about, or empty if it is about the whole cluster.</summary>
    /// <remarks>The commands of sequences (0), topics (3) and registers (5) all begin with this name.</remarks>
    public ReadOnlySpan<byte> TargetName => Feature is 0 or 3 or 5 ? Fields.Blob() : default;

    /// <summary>Reads a whole entry; false when anything in it is malformed, out of its limits or left over.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out CommandView view)
    {
        var reader = new ByteReader(bytes);
        var head = EnvelopeHead.Read(ref reader);
        view = new CommandView
        {
            Head = head,
            Body = bytes[reader.Position..],
            Kind = (CommandKind)reader.Byte(),
        };
        switch (view.Feature)
        {
            case 0:
                SequenceRequest.Read(view.Kind, ref reader);
                break;
            case 1:
                SessionCommands.Read(view.Kind, ref reader);
                break;
            case 2 when view.Kind == CommandKind.RaiseLevel:
                FeatureLevel.ReadLevel(ref reader);
                break;
            case 3:
                TopicRequest.Read(view.Kind, ref reader);
                break;
            case 4:
                SetAccessCommand.Read(view.Kind, ref reader);
                break;
            case 5 when view.Kind == CommandKind.Issue:
                IssueRequest.Read(ref reader);
                break;
            case 5 when view.Kind == CommandKind.ReleaseNumbers:
                ReleaseCommand.ReadNumbers(ref reader);
                break;
            case 5:
                RegisterCommand.Read(view.Kind, ref reader);
                break;
            case 6 when view.Kind == CommandKind.SetQuotas:
                SetQuotasCommand.Read(ref reader);
                break;
            default:
                reader.Fail();
                break;
        }

        var isFirstLevel = FeatureLevel.Of(view.Kind) == FeatureLevel.First;
        return reader.IsComplete && head.ClockMs.HasValue != isFirstLevel && bytes.Length <= CommandCodec.MaxBytes;
    }

    public Command ToCommand()
    {
        var fields = Fields;
        return Feature switch
        {
            0 => SequenceRequest.Read(Kind, ref fields).ToCommand(Kind),
            1 => SessionCommands.Read(Kind, ref fields) is > 0 and var closed
                ? new CloseSessionCommand(closed)
                : new OpenSessionCommand(),
            2 => new RaiseLevelCommand(FeatureLevel.ReadLevel(ref fields)),
            3 => TopicRequest.Read(Kind, ref fields).ToCommand(Kind),
            4 => SetAccessCommand.Read(Kind, ref fields),
            5 => Kind switch
            {
                CommandKind.Issue => IssueRequest.Read(ref fields).ToCommand(),
                CommandKind.ReleaseNumbers => ReleaseCommand.ReadNumbers(ref fields),
                _ => RegisterCommand.Read(Kind, ref fields),
            },
            6 => SetQuotasCommand.Read(ref fields),
            _ => throw new UnreachableException(),
        };
    }
}

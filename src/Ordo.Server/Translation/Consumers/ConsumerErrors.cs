using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>The part of <see cref="CommandErrors"/> for consumers.</summary>
internal static class ConsumerErrors
{
    /// <summary>Returns null if the status belongs to another feature.</summary>
    public static OperationError? Find(in CommandResult result, Command command, string name) =>
        result.Status switch
        {
            CommandStatus.ConsumerNotFound => ConsumerNotFound(name, ((ConsumerCommand)command).ConsumerName),
            CommandStatus.ConsumerMoved => new(
                OrdoErrorCode.ConsumerMoved,
                "The consumer was moved, recreated or restored after this message was fetched, so nothing was "
                    + "changed. Fetch its messages again."
            ),
            CommandStatus.NoDeadLetters => new(OrdoErrorCode.NotFound, "The consumer has no dead letters to replay."),
            CommandStatus.ReplayInProgress => new(
                OrdoErrorCode.Rejected,
                "The consumer has not finished its previous replay. Check that it is running, and try again later."
            ),
            CommandStatus.EarlierDeadLetters => new(
                OrdoErrorCode.Rejected,
                "An earlier replay from an offset has already passed over dead letters, so nothing was replayed. "
                    + $"Replay without an offset, or from at most offset {result.GetPayload<NearestOffset>().Offset}."
            ),
            CommandStatus.OtherDeadLetterTopic => new(
                OrdoErrorCode.Rejected,
                "The consumer still has dead letters in another topic, so this message was neither copied nor "
                    + "acknowledged. Replay them with 'ordo consumer replay', or keep using that topic, which "
                    + "'ordo consumer get' shows. To discard them, delete that topic."
            ),
            CommandStatus.OffsetTrimmed when command is ReplayDeadLettersCommand => new(
                OrdoErrorCode.NotFound,
                "Some of these dead letters were trimmed, so nothing was replayed. To replay the rest, start from "
                    + $"offset {result.GetPayload<NearestOffset>().Offset}."
            ),
            CommandStatus.OffsetBeyondEnd when command is ReplayDeadLettersCommand => new(
                OrdoErrorCode.NotFound,
                "The offset is beyond the end of the dead-letter topic. Use at most "
                    + $"{result.GetPayload<NearestOffset>().Offset}."
            ),
            _ => null,
        };

    public static OperationError ConsumerNotFound(string topic, string name) =>
        new(
            OrdoErrorCode.ConsumerNotFound,
            $"The topic '{topic}' has no consumer '{name}'. Check the name, or create the consumer."
        );
}

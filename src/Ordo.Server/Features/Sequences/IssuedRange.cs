using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>
/// The range of IDs, document numbers or topic offsets that Ordo assigned to one request. Both unary and streaming
/// operations build their replies from this range.
/// </summary>
internal readonly record struct IssuedRange(
    long First,
    long Last,
    long Step,
    long KeyExpiresMs,
    bool IsReplayed,
    NumberTemplate? Template
)
{
    private string Text => Template?.FormatRangeAsLines(First, Last) ?? "";

    private string Date => Template?.DocumentDateText ?? "";

    private string Series => Template?.Series ?? "";

    public static IssuedRange From(in CommandResult result)
    {
        var isReplayed = result.IsReplayedByIdempotencyKey;
        if (result.Payload is PublishedOffsets offsets)
        {
            return new(
                offsets.FirstOffset,
                offsets.LastOffset,
                Step: 1,
                offsets.KeyExpiresAtMs,
                isReplayed,
                Template: null
            );
        }

        var ids = result.GetPayload<IssuedIds>();
        return new(ids.FirstId, ids.LastId, ids.Step, ids.KeyExpiresAtMs, isReplayed, ids.Template);
    }

    public static IssuedRange From(in IdempotencyKeyInfo key) =>
        new(key.FirstId, key.LastId, key.SequenceStep, key.ExpiresAtMs, IsReplayed: true, key.NumberTemplate);

    public NextReply ToNextReply() =>
        new()
        {
            First = First,
            Last = Last,
            Step = Step,
            KeyExpiresMs = KeyExpiresMs,
            Replayed = IsReplayed,
            Text = Text,
            Date = Date,
            Series = Series,
        };

    public PublishReply ToPublishReply() =>
        new()
        {
            First = First,
            Last = Last,
            KeyExpiresMs = KeyExpiresMs,
            Replayed = IsReplayed,
        };

    public NextItemReply ToItemReply(ulong number) =>
        new()
        {
            Number = number,
            First = First,
            Last = Last,
            Step = Step,
            KeyExpiresMs = KeyExpiresMs,
            Replayed = IsReplayed,
            Text = Text,
            Date = Date,
            Series = Series,
        };
}

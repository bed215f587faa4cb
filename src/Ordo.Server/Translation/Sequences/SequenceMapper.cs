using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using Sequence = Ordo.Protocol.V1.Sequence;

namespace Ordo.Server.Features;

/// <summary>Builds the messages of sequences.proto from the state and from command results.</summary>
internal static class SequenceMapper
{
    public static NextResponse ToNextResponse(string name, in CommandResult result)
    {
        var ids = result.GetPayload<IssuedIds>();
        var response = ToNextResponse(name, ids.FirstId, ids.LastId, ids.Step, ids.Template);
        if (ids.KeyRetentionEndsAtMs != 0)
        {
            response.KeyRetentionEndsAt = ProtobufTime.ToTimestamp(ids.KeyRetentionEndsAtMs);
            response.Replayed = result.IsReplayedByIdempotencyKey;
        }

        return response;
    }

    public static NextResponse ToNextResponse(string name, in IdempotencyKeyInfo key)
    {
        var response = ToNextResponse(name, key.FirstId, key.LastId, key.SequenceStep, key.NumberTemplate);
        response.KeyRetentionEndsAt = ProtobufTime.ToTimestamp(key.ExpiresAtMs);
        response.Replayed = true;
        if (response.HasNumber)
        {
            response.Voided = key.IsVoided;
        }

        return response;
    }

    public static Sequence ToSequence(SequenceState sequence) =>
        new()
        {
            Name = sequence.Name,
            Start = sequence.StartId,
            Step = sequence.Step,
            LastId = sequence.LastId,
            KeyRetention = ProtobufTime.ToDuration(sequence.IdempotencyKeyRetentionMs),
        };

    /// <summary>Describes an existing or a deleted sequence.</summary>
    public static Sequence ToListItem(string name, IStateView state)
    {
        if (state.Sequences.TryGet(name, out var sequence))
        {
            return AddSummary(ToSequence(sequence), state);
        }

        var deleted = state.Sequences.FindDeleted(name).GetValueOrDefault();
        var item = new Sequence
        {
            Name = name,
            Deleted = true,
            MustBeNamed = deleted.MustBeNamed,
        };
        if (deleted.NextId is { } nextId)
        {
            item.NextId = nextId;
            item.LastId = nextId - 1;
        }

        return item;
    }

    public static Sequence ToCreated(string name, SequenceSettings settings) =>
        new Sequence
        {
            Name = name,
            Start = settings.StartId,
            Step = settings.Step,
            LastId = settings.LastId,
            KeyRetention = ProtobufTime.ToDuration(settings.KeyRetentionMs),
            AlreadyExisted = settings.AlreadyExisted,
        }.WithoutEmptyFields();

    /// <summary>
    /// Builds a reply from the request and its result alone, so it has only the name and the changed settings. The
    /// operation normally replaces it with the whole sequence, which it reads afterward.
    /// </summary>
    public static Sequence ToUpdated(UpdateSequenceRequest request, in CommandResult result) =>
        new Sequence
        {
            Name = request.Name,
            KeyRetention = request.KeyRetention ?? new(),
            Format = request.Format,
            FormatFromPeriod = (result.Payload as ChangedFormat)?.FromPeriod ?? "",
        }.WithoutEmptyFields();

    public static AdvanceSequenceResponse ToAdvanced(string name, AdvancedSequence advanced) =>
        new()
        {
            Name = name,
            PreviousNext = advanced.PreviousNextNumber,
            Next = advanced.NextNumber,
            Changed = advanced.NextNumber != advanced.PreviousNextNumber,
            SkippedCount = advanced.SkippedCount,
        };

    public static PreviewResumeResponse ToPreview(
        ResumePreview preview,
        ResumeSequenceCommand command,
        IReadOnlyList<string> awaitedExports
    )
    {
        var counters = preview.Counters.Select(counter =>
            new ResumeCounter
            {
                Period = counter.Period,
                Series = counter.Series,
                Highest = counter.Highest,
                HighestId = counter.HighestId,
                Last = counter.Last ?? "",
                Ahead = counter.Ahead,
            }.WithoutEmptyFields()
        );
        var rejected = preview.RejectedNumbers.Select(number => new RejectedNumber
        {
            Index = number.Index,
            Detail = CommandErrors.FromResult(number.Result, command).Message,
        });
        return new()
        {
            Counters = { counters },
            RejectedNumbers = { rejected },
            Restored = preview.WasRestored,
            Deleted = preview.IsDeleted,
            AwaitedExportIds = { awaitedExports },
        };
    }

    /// <summary>Adds the summary, and the formats and periods if the sequence has a register.</summary>
    public static Sequence AddDetails(Sequence sequence, IStateView state)
    {
        if (state.Registers.DescribeRegister(sequence.Name) is { } register)
        {
            sequence.Register = RegisterMapper.ToDetails(register);
        }

        return AddSummary(sequence, state);
    }

    /// <summary>Adds the suspension and the last use, and the format and last number of a register.</summary>
    public static Sequence AddSummary(Sequence sequence, IStateView state)
    {
        if (state.Sequences.TryGet(sequence.Name, out var current))
        {
            sequence.Suspended = current.IsSuspended;
            sequence.MustBeNamed = current.Suspension == Suspension.MustBeNamed;
            sequence.LastUsedAt = ProtobufTime.ToTimestampUnlessZero(state.Sequences.FindLastUseMs(sequence.Name) ?? 0);
        }

        if (state.Registers.Summarize(sequence.Name) is var (format, lastNumber))
        {
            sequence.Format = format;
            sequence.LastNumber = lastNumber ?? "";
        }

        return sequence.WithoutEmptyFields();
    }

    private static NextResponse ToNextResponse(string name, long first, long last, long step, NumberTemplate? template)
    {
        var response = new NextResponse
        {
            Name = name,
            First = first,
            Last = last,
        };
        if (step != 1)
        {
            response.Step = step;
        }

        if (template is null)
        {
            return response;
        }

        response.Numbers.AddRange(template.FormatRange(first, last));
        response.Number = response.Numbers[0];
        response.Date = template.DocumentDateText;
        if (template.Series.Length > 0)
        {
            response.Series = template.Series;
        }

        return response;
    }
}

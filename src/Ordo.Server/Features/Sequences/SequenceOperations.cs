using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>Issues IDs and document numbers, and manages sequences.</summary>
internal static class SequenceOperations
{
    private const string MissingAfter =
        "The request does not say where to continue. Send either afterNumber or afterId.";

    private const string MissingEvidence =
        "The request does not say which numbers are in use. Send the used numbers, state that there are none, or "
        + "state that your complete records omit the sequence.";

    public static readonly CommandOperation<NextRequest, NextResponse> Next = new(SequenceTranslation.Next);

    public static readonly CommandOperation<CreateSequenceRequest, Sequence> Create = new(SequenceTranslation.Create)
    {
        CompleteReply = (_, reply, state, _) => SequenceMapper.AddDetails(reply, state),
        LogsFailure = true,
    };

    public static readonly ReadOperation<GetSequenceRequest, Sequence> Get = new(Permission.Read)
    {
        Target = request => request.Name,
        Validate = request => SequenceRules.ValidateName(request.Name),
        Read = (request, state, _) => Find(request.Name, state),
    };

    public static readonly ListOperation<ListSequencesRequest, string, Sequence, ListSequencesResponse> List = new()
    {
        Validate = request =>
            Page.ValidateLimit(request.HasLimit, request.Limit) ?? SequenceSelection.Validate(request),
        Prepare = SequenceSelection.PrepareAsync,
        EnumerateAfter = SequenceSelection.EnumerateNames,
        GetName = name => name,
        ToItem = (name, state, _) => SequenceMapper.ToListItem(name, state),
        Matches = SequenceSelection.Matches,
        ToReply = page => new() { Sequences = { page.Items }, NextAfter = page.NextAfter },
    };

    public static readonly CommandOperation<UpdateSequenceRequest, Sequence> Update = new()
    {
        Validate = request =>
            request switch
            {
                { HasFormat: false, HasFromPeriod: true } =>
                    "The field fromPeriod needs a format. Send both fields, or omit fromPeriod.",
                { HasFormat: false, KeyRetention: null } => "The request changes nothing. Send keyRetention or format.",
                _ => null,
            },
        ToCommand = request =>
            request.KeyRetention is { } retention
                ? new SetKeyRetentionCommand(request.Name, retention.ToMs())
                : new ChangeFormatCommand(request.Name, request.Format, request.FromPeriod),
        ToReply = (request, result) => SequenceMapper.ToUpdated(request, result),
        CompleteReply = (_, reply, state, _) => CompleteUpdate(reply, state),
    };

    public static readonly CommandOperation<ExpireSequenceKeysRequest, Empty> ExpireKeys = new()
    {
        ToCommand = request => new ExpireSequenceKeysCommand(request.Name),
    };

    public static readonly CommandOperation<DeleteSequenceRequest, Empty> Delete = new(SequenceTranslation.Delete);

    public static readonly ReadOperation<GetIdempotencyKeyRequest, NextResponse> GetIdempotencyKey = new(
        Permission.Read
    )
    {
        Target = request => request.Name,
        Validate = request =>
            SequenceRules.ValidateName(request.Name) ?? IdempotencyKeyRules.Validate(request.IdempotencyKey),
        Read = (request, state, _) => FindKey(request.Name, request.IdempotencyKey, state),
    };

    public static readonly CommandOperation<AdvanceSequenceRequest, AdvanceSequenceResponse> Advance = new()
    {
        Validate = request => request.HasAfterNumber || request.HasAfterId ? null : MissingAfter,
        CheckState = (request, state) => CheckAdvance(request.Name, request.HasAfterNumber, state),
        ToCommand = request => new AdvanceSequenceCommand(
            request.Name,
            request.HasAfterId ? $"{request.AfterId}" : request.AfterNumber,
            request.Reason
        ),
        ToReply = (request, result) => SequenceMapper.ToAdvanced(request.Name, result.GetPayload<AdvancedSequence>()),
    };

    public static readonly ReadOperation<PreviewAdvanceRequest, AdvanceSequenceResponse> PreviewAdvance = new(
        Permission.Read
    )
    {
        Target = request => request.Name,
        Validate = request =>
            request.HasAfterNumber || request.HasAfterId ? ToPreviewedCommand(request).Validate() : MissingAfter,
        Read = (request, state, _) => ReadPreview(request, state),
    };

    public static readonly CommandOperation<ResumeSequenceRequest, ResumeResponse> Resume = new()
    {
        Validate = request => request is { Used: null, Unused: false, Omitted: null } ? MissingEvidence : null,
        CheckState = (request, state) => request.Used?.HasMore == true ? null : CheckExports(request.ExportIds, state),
        ToCommand = request => ToResumeCommand(request.Name, request.Used, request.Omitted),
        ToReply = (_, result) => ToResumeResponse(result),
    };

    public static readonly ReadOperation<PreviewResumeRequest, PreviewResumeResponse> PreviewResume = new(
        Permission.Admin
    )
    {
        Target = request => request.Name,
        Validate = request => ValidateResumePreview(request) ?? ValidateDefinition(request),
        Read = (request, state, _) => ReadResumePreview(request, state),
    };

    public static readonly CommandOperation<ResumeNewNamesRequest, ResumeResponse> ResumeNewNames = new()
    {
        Validate = request =>
            request.AllSequencesCreated
                ? null
                : "The request does not state that all sequences are created. Create every sequence that has numbers "
                    + "in use, and then set allSequencesCreated to true.",
        CheckState = (request, state) => CheckExports(request.ExportIds, state),
        ToCommand = _ => new ResumeNewNamesCommand(),
        ToReply = (_, result) => ToResumeResponse(result),
    };

    private static OperationResult<Sequence> Find(string name, IStateView state) =>
        state.Sequences.TryGet(name, out var sequence)
            ? SequenceMapper.AddDetails(SequenceMapper.ToSequence(sequence), state)
            : SequenceErrors.SequenceNotFound(name, state);

    private static OperationResult<Sequence> CompleteUpdate(Sequence reply, IStateView state)
    {
        var found = Find(reply.Name, state);
        if (!found.IsError && reply.HasFormatFromPeriod)
        {
            found.Value.FormatFromPeriod = reply.FormatFromPeriod;
        }

        return found;
    }

    /// <summary>
    /// Checks that the request uses afterNumber for a sequence with a format, and afterId for one without. The state
    /// machine cannot check this, because the command stores either field as the same text. A text such as 41 can be an
    /// ID or a document number.
    /// </summary>
    private static OperationError? CheckAdvance(string name, bool isAfterNumber, IStateView state)
    {
        if (!state.Sequences.TryGet(name, out var sequence))
        {
            return null;
        }

        var hasFormat = state.Registers.Summarize(name) is not null;
        if (hasFormat == isAfterNumber)
        {
            // The reply names the next ID, which an exhausted sequence does not have.
            return !hasFormat && sequence.IsExhausted ? SequenceErrors.Exhausted(sequence) : null;
        }

        var message = hasFormat
            ? $"The sequence '{name}' has a format. Advance it after a document number, not an ID."
            : $"The sequence '{name}' has no format. Advance it after an ID, not a document number.";
        return new OperationError(FormatMismatch, message);
    }

    private static AdvanceSequenceCommand ToPreviewedCommand(PreviewAdvanceRequest request) =>
        new(request.Name, request.HasAfterId ? $"{request.AfterId}" : request.AfterNumber);

    private static OperationResult<AdvanceSequenceResponse> ReadPreview(PreviewAdvanceRequest request, IStateView state)
    {
        if (CheckAdvance(request.Name, request.HasAfterNumber, state) is { } mismatch)
        {
            return mismatch;
        }

        var command = ToPreviewedCommand(request);
        var result = state.Sequences.PreviewAdvance(command.Name, command.AfterNumber);
        if (result.Status != CommandStatus.Ok)
        {
            return CommandErrors.FromResult(result, command);
        }

        var preview = SequenceMapper.ToAdvanced(request.Name, result.GetPayload<AdvancedSequence>());
        if (state.Registers.FindClosedPeriodsToRaise(command.Name, [command.AfterNumber]) is [var period])
        {
            preview.ClosedPeriod = period;
        }

        return preview;
    }

    private static OperationResult<NextResponse> FindKey(string name, string key, IStateView state)
    {
        if (state.Sequences.TryGetIdempotencyKeyInfo(name, key, state.ClusterTimeMs, out var info))
        {
            return SequenceMapper.ToNextResponse(name, info);
        }

        return state.Sequences.TryGet(name, out _)
            ? SequenceErrors.KeyNotFound(name, key)
            : SequenceErrors.SequenceNotFound(name, state);
    }

    private static ResumeSequenceCommand ToResumeCommand(string name, UsedNumbers? used, OmittedSequence? omitted) =>
        (used, omitted) switch
        {
            ({ } batch, _) => new(name, new ResumeEvidence.UsedNumbers([.. batch.Numbers], batch.HasMore)),
            (_, { } margin) => new(name, new ResumeEvidence.Omitted(margin.HasSkip ? margin.Skip : null)),
            _ => new(name, new ResumeEvidence.NoNumbers()),
        };

    /// <remarks>Only a restore adds awaited exports, so none can appear between this check and the command.</remarks>
    private static OperationError? CheckExports(IEnumerable<string> exportIds, IStateView state) =>
        state.Sequences.AwaitedExports.Except(exportIds).FirstOrDefault() is { } missing
            ? SequenceErrors.ExportMissing(missing)
            : null;

    private static string? ValidateResumePreview(PreviewResumeRequest request) =>
        request switch
        {
            { Used: null, Unused: false, Omitted: null } => MissingEvidence,
            { EarlierSeries.Count: > ProtocolLimits.MaxEarlierSeries } =>
                $"Send at most {ProtocolLimits.MaxEarlierSeries:N0} earlier series.",

            // Validate only the name here. An empty or overlong number must not fail the whole preview, because the
            // response lists it among the rejected numbers, like any other invalid one.
            { Used.Numbers.Count: > 0 and <= SequenceRules.MaxUsedNumbersPerCommand } => SequenceRules.ValidateName(
                request.Name
            ),
            _ => ToResumeCommand(request.Name, request.Used, request.Omitted).Validate(),
        };

    private static string? ValidateDefinition(PreviewResumeRequest request) =>
        request.Definition is { } definition
            ? SequenceTranslation.ValidateCreation(definition)
                ?? SequenceTranslation.ToCreateCommand(request.Name, definition).Validate()
            : null;

    private static OperationResult<PreviewResumeResponse> ReadResumePreview(
        PreviewResumeRequest request,
        IStateView state
    )
    {
        var command = ToResumeCommand(request.Name, request.Used, request.Omitted);
        var creation = request.Definition is { } definition
            ? SequenceTranslation.ToCreateCommand(request.Name, definition)
            : null;
        var preview = state.Registers.PreviewResume(command, creation, request.EarlierSeries);
        return preview.Rejection is { } rejection
            ? CommandErrors.FromResult(rejection, command)
            : SequenceMapper.ToPreview(preview, command, state.Sequences.AwaitedExports);
    }

    private static ResumeResponse ToResumeResponse(CommandResult result) =>
        new() { Changed = result.GetPayload<ResumeOutcome>().HasChanged };
}

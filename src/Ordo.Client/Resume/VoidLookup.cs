namespace Ordo.Client;

/// <summary>What a register knows about a number that an old cluster has voided.</summary>
/// <param name="Entry">The entry of the number, or null if the register has none.</param>
internal sealed record VoidLookup(VoidState State, RegisterEntry? Entry = null)
{
    /// <param name="isSuspended">Whether the sequence has issued nothing since the restore.</param>
    public static async Task<VoidLookup> RunAsync(
        ISequence sequence,
        ExportedVoid exported,
        bool isSuspended,
        CancellationToken stop
    )
    {
        try
        {
            var entry = await sequence
                .ListEntriesAsync(new RegisterFilter { Number = exported.Number }, cancellationToken: stop)
                .SingleAsync(stop)
                .ConfigureAwait(false);
            var isOfEarlierSequence = entry.CreatedAt < exported.IssuedAfter;
            var isSameIssue = exported.IssuedAt is { } issuedAt
                ? issuedAt == entry.CreatedAt
                : isSuspended && !isOfEarlierSequence;
            var state = entry.Kind switch
            {
                NumberKind.Void => VoidState.Done,
                NumberKind.Issued when !isSameIssue => VoidState.Reissued,
                _ => VoidState.Needed,
            };
            return new VoidLookup(state, entry);
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NumberTrimmed)
        {
            return new VoidLookup(VoidState.Done);
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NotFound)
        {
            return new VoidLookup(VoidState.NotInRegister);
        }
    }

    public static string DescribeReissued(ExportedVoid exported) =>
        $"{exported.Number} is not voided again, because this cluster may have issued it for another document. "
        + "Check whether a document has it.";
}

internal enum VoidState
{
    /// <summary>The register has the number, and it is not void yet.</summary>
    Needed,

    /// <summary>The number is void or trimmed.</summary>
    Done,

    /// <summary>The counter has not reached the number, or has issued its ID with another text.</summary>
    NotInRegister,

    /// <summary>This cluster may have issued the same text for another request.</summary>
    Reissued,
}

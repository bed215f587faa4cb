using System.Runtime.InteropServices;
using Ordo.Protocol.V1;
using Ordo.Server.FlowControl;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Runs a <see cref="RegisterReconciliation"/> on a member, within the member's limits.</summary>
internal static class UploadedFileCheck
{
    public const int MaxFileMebibytes = 32;

    /// <summary>This is enough for 100 million consecutive numbers.</summary>
    private const int MaxBlocks = 100_000;

    /// <summary>The memory of the blocks, the repeated numbers and the differences at their limits.</summary>
    private const long WorkingBytes = 64L * 1024 * 1024;

    private const int RowsPerTurn = 10_000;

    public static async Task<OperationResult<CheckNumbersResponse>> RunAsync(
        CheckNumbersRequest request,
        OperationCall call
    )
    {
        var entries = RegisterReconciliation.CreateEntriesRequest(request);
        var register = await call.ReadAsync(Permission.Read, request.Name, default, state => Describe(entries, state));
        if (register.IsError)
        {
            return register.Error;
        }

        if (
            call.Memory?.TryHoldRequest(((long)CallMemory.CopiesPerMessage * request.File.Length) + WorkingBytes)
            == false
        )
        {
            return FlowController.BusyError;
        }

        var reconciliation = new RegisterReconciliation(RegisterMapper.ToDetails(register.Value), request, MaxBlocks);
        try
        {
            await AddFileAsync(reconciliation, request.File.Memory, call.Cancellation);
            return await CompareAsync(reconciliation, entries, call);
        }
        catch (NumberFileException failure)
        {
            return OperationError.Invalid(failure.Message) with { Columns = failure.Columns };
        }
    }

    private static async Task<OperationResult<CheckNumbersResponse>> CompareAsync(
        RegisterReconciliation reconciliation,
        ListEntriesRequest entries,
        OperationCall call
    )
    {
        await foreach (var page in RegisterOperations.ListEntriesAsync(entries, call, call.Cancellation))
        {
            if (page.IsError)
            {
                return page.Error;
            }

            foreach (var entry in page.Value.Entries)
            {
                reconciliation.Compare(entry);
            }
        }

        // The permission can be revoked during a long check.
        return call.Caller.CheckPermission(Permission.Read, entries.Name) is { } denial
            ? denial
            : reconciliation.Finish();
    }

    /// <summary>Reports a missing register or an invalid period before the file is read.</summary>
    private static OperationResult<RegisterDescription> Describe(ListEntriesRequest entries, IStateView state) =>
        RegisterOperations.ReadPage(entries, default, state).Error is { } error
            ? error
            : state.Registers.DescribeRegister(entries.Name)!;

    private static async Task AddFileAsync(
        RegisterReconciliation reconciliation,
        ReadOnlyMemory<byte> file,
        CancellationToken cancellation
    )
    {
        var bytes = MemoryMarshal.TryGetArray(file, out var segment) ? segment : file.ToArray();
        await using var stream = new MemoryStream(bytes.Array ?? [], bytes.Offset, bytes.Count);
        foreach (var (index, _) in reconciliation.AddFile(stream).Index())
        {
            if (index % RowsPerTurn == 0)
            {
                cancellation.ThrowIfCancellationRequested();
                await Task.Yield();
            }
        }
    }
}

using Ordo.Protocol.V1;
using Riok.Mapperly.Abstractions;

namespace Ordo.Client;

/// <summary>Converts a filter to a request. A null leaves its field unset.</summary>
[Mapper(RequiredMappingStrategy = RequiredMappingStrategy.Source, AllowNullPropertyAssignment = false)]
internal static partial class FilterMapper
{
    [MapProperty(nameof(RegisterFilter.OnlyExceptions), nameof(ListEntriesRequest.Exceptions))]
    public static partial ListEntriesRequest ToRequest(this RegisterFilter filter);

    private static string FormatDate(DateOnly date) => date.ToProto();
}

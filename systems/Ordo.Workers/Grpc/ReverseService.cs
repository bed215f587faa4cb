using Grpc.Core;
using Ordo.Workers.Core.Texts;
using Ordo.Workers.Grpc.Legacy;

namespace Ordo.Workers.Grpc;

/// <summary>Implements the <c>Reverse</c> service of text.proto.</summary>
internal sealed class ReverseService : Reverse.ReverseBase
{
    public override Task<reverse_output> reverse(reverse_input request, ServerCallContext context) =>
        Task.FromResult(new reverse_output { Message = TextOperations.Reverse(request.Text) });
}

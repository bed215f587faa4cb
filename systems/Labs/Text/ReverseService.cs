using Grpc.Core;
using Ordo.Systems.Labs.Text.Protocol;

namespace Ordo.Systems.Labs.Text;

/// <summary>Implements the <c>Reverse</c> service of text.proto.</summary>
internal sealed class ReverseService : Reverse.ReverseBase
{
    public override Task<reverse_output> reverse(reverse_input request, ServerCallContext context)
    {
        // A rune is a whole code point. Reversing the UTF-16 characters would break surrogate pairs.
        var reversed = string.Concat(request.Text.EnumerateRunes().Reverse());
        return Task.FromResult(new reverse_output { Message = reversed });
    }
}

using Microsoft.AspNetCore.Mvc;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Ignores the answer of the inbox. MVC finds only public controllers that are not nested.</summary>
[ApiController]
public sealed class DebitController(Func<SagaCall, Task<SagaAnswer>> debit) : ControllerBase
{
    [HttpPost("/controller")]
    public async Task<IActionResult> DebitAsync()
    {
        await debit(await SagaCall.BindAsync(HttpContext));
        return Ok();
    }
}

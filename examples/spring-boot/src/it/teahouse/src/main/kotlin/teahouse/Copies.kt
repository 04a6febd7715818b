package teahouse

import com.fasterxml.jackson.annotation.JsonIgnore
import kotlin.random.Random
import org.springframework.cache.annotation.Cacheable

data class Tin(var grams: Int = 50, val notes: MutableList<String> = mutableListOf())

data class Crate(val label: String, val tins: List<Tin> = emptyList(), val spare: Tin? = null)

private val guest = ThreadLocal.withInitial { "" }

data class Menu(var title: String, @get:JsonIgnore val reader: String = guest.get())

private fun randomCrate(seed: Int): Crate {
    val random = Random(seed)
    fun tin() = Tin(random.nextInt(), MutableList(random.nextInt(3)) { "note $it" })
    return Crate("crate $seed", List(random.nextInt(4)) { tin() }, tin().takeIf { random.nextBoolean() })
}

open class Cellar {
    @Cacheable("crates")
    open fun crate(seed: Int): Crate = randomCrate(seed)

    @Cacheable("menus")
    open fun menu(): Menu = Menu("teas")
}

/** Repeated hits of mutable data classes are independent copies, unless a default argument depends on the caller. */
fun checkCopies(cellar: Cellar) {
    for (seed in 1..20) {
        repeat(12) {
            val crate = cellar.crate(seed)
            check(crate == randomCrate(seed)) { "seed $seed: $crate" }
            for (tin in crate.tins + listOfNotNull(crate.spare)) {
                tin.grams++
                tin.notes.add("opened")
            }
        }
        check(cellar.crate(seed).label === cellar.crate(seed).label) { "seed $seed is decoded for each hit" }
    }
    repeat(12) { cellar.menu() }
    guest.set("Ayu")
    check(cellar.menu().reader == "Ayu")
    guest.remove()
}

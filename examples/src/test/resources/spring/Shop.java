package shop;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** A Spring application that answers GET /NAME with the number of the load that has made the cached product. */
@Configuration
@EnableAutoConfiguration
@EnableCaching
public class Shop {
    public record Product(String name, int load) {}

    public static class Catalogue {
        private final AtomicInteger loads = new AtomicInteger();

        @Cacheable("products")
        public Product find(String name) {
            return new Product(name, loads.incrementAndGet());
        }
    }

    @Bean
    Catalogue catalogue() {
        return new Catalogue();
    }

    public static void main(String[] arguments) throws IOException {
        Catalogue catalogue = SpringApplication.run(Shop.class, arguments).getBean(Catalogue.class);
        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", exchange -> {
            Product product = catalogue.find(exchange.getRequestURI().getPath().substring(1));
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(String.valueOf(product.load()).getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        server.start();
        System.out.println("http://127.0.0.1:" + server.getAddress().getPort());
    }
}
